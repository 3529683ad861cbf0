package shop;

import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.observation.*;
import java.math.BigDecimal;
import java.time.Instant;
import java.util.Scanner;
import java.util.concurrent.locks.LockSupport;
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

  public static void main(String[] args) throws Exception {
    var context = SpringApplication.run(Shop.class, args);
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
        context.getBean(Billing.class).place(order);
        if (command.equals("abort")) status.setRollbackOnly();
        return MDC.get("traceId");
      });
    };
  }

  @Bean ResultListener results() {
    return result -> System.out.println("result " + result.message() + ".");
  }

  @Bean Hook reportAttempts() {
    return (job, next) -> {
      System.out.println("attempt " + job.text() + " in " + MDC.get("traceId"));
      var runner = Thread.currentThread();
      var watcher = new Thread(() -> {
        while (!runner.isInterrupted() && !Thread.currentThread().isInterrupted()) LockSupport.parkNanos(50_000_000);
        if (runner.isInterrupted()) System.out.println("runner interrupted");
      });
      // The work below goes on after the interrupt.
      job.markDone();
      watcher.start();
      try {
        return next.run(job);
      } finally {
        watcher.interrupt();
      }
    };
  }
}
