package shop;

import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.observation.*;
import io.micrometer.tracing.Tracer;
import io.sentry.Sentry;
import java.math.BigDecimal;
import java.time.Instant;
import java.util.Scanner;
import lts.*;
import lts.spring.*;
import org.slf4j.MDC;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.boot.health.contributor.HealthIndicator;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.*;
import org.springframework.stereotype.Component;
import org.springframework.transaction.support.TransactionTemplate;
import reactor.core.publisher.Mono;

/** Drives the guide's Billing by lines "COMMAND NUMBER" on its input, and prints what the test waits for. */
@SpringBootApplication
public class Shop {
  @Component
  @Profile("reactive")
  static class Reactive {
    @LtsRunner Mono<String> run() {
      return Mono.empty();
    }
  }

  @Component
  static class Faulty {
    @LtsRunner("faulty") void run(JobContext job) {
      if (job.attempt() == 1) throw new Sleep(java.time.Duration.ofMillis(1));
      throw new ArithmeticException("no rate for XXX");
    }
  }

  public static void main(String[] args) throws Exception {
    var context = SpringApplication.run(Shop.class, args);
    Sentry.init(options -> options.setDsn(context.getEnvironment().getProperty("dsn", "")));
    for (var words = new Scanner(System.in); words.hasNext(); ) {
      var command = words.next();
      var order = new Billing.Order(words.nextLong(), new BigDecimal("12345678901234567.10"), Instant.EPOCH);
      var observation = Observation.createNotStarted("command", context.getBean(ObservationRegistry.class));
      System.out.println(command + " " + order.id() + ": " + observation.observeChecked(() -> obey(context, command, order)));
    }
  }

  static Object obey(ApplicationContext context, String command, Billing.Order order) throws Exception {
    var jobs = context.getBean(LtsJobs.class);
    var transaction = context.getBean(TransactionTemplate.class);
    return switch (command) {
      case "count" -> context.getBean(MeterRegistry.class).get("lts.attempt").tag("lts.type", "charge").timer().count();
      case "health" -> context.getBean("ltsHealthIndicator", HealthIndicator.class).health();
      default -> transaction.execute(status -> {
        try (var _ = context.getBean(Tracer.class).createBaggageInScope("tenant", "acme")) {
          context.getBean(Billing.class).place(order);
        }
        if (command.equals("abort")) status.setRollbackOnly();
        return MDC.get("traceId");
      });
    };
  }

  @Bean ResultListener results() {
    return result -> System.out.println("result " + result.message() + ".");
  }

  @Bean Hook reportAttempts(Tracer tracer) {
    return (job, next) -> {
      System.out.println("attempt " + job.text() + " in " + MDC.get("traceId") + " for " + new java.util.TreeMap<>(tracer.getAllBaggage()));
      return next.run(job);
    };
  }
}
