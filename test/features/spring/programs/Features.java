import com.fasterxml.jackson.annotation.*;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.micrometer.observation.*;
import java.util.*;
import java.util.concurrent.*;
import lts.*;
import lts.spring.*;
import org.slf4j.*;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.context.event.ApplicationReadyEvent;
import org.springframework.boot.health.contributor.HealthIndicator;
import org.springframework.context.annotation.*;
import org.springframework.context.event.*;
import org.springframework.context.event.EventListener;
import org.springframework.scheduling.annotation.*;

/** An application with each feature of the starter. It prints its health for each line of its input. */
@EnableAutoConfiguration
@EnableAsync(proxyTargetClass = true)
@Import({Features.Late.class, Features.Scoped.class, Features.Background.class, Settlement.class, Trade.class})
public class Features implements AutoCloseable {
  record Item(@JsonProperty("dry_run") boolean dryRun, @JsonIgnore String secret) {}

  @Lazy
  static class Late {
    Late() {
      System.out.println("lazy bean created");
    }

    @LtsRunner("lazy") void run() {}
  }

  @Scope(value = "prototype", proxyMode = ScopedProxyMode.TARGET_CLASS)
  static class Scoped {
    int calls;

    @LtsRunner("scoped") int run() {
      return ++calls;
    }
  }

  static class Background {
    @Async @LtsRunner("async") CompletableFuture<String> run() {
      return CompletableFuture.completedFuture(Thread.currentThread().getName());
    }
  }

  @Autowired LtsJobs jobs;
  @Autowired Background background;
  final CountDownLatch closing = new CountDownLatch(1);
  volatile boolean isOpen;

  public static void main(String[] args) {
    var health = SpringApplication.run(Features.class, args).getBean("ltsHealthIndicator", HealthIndicator.class);
    for (var lines = new Scanner(System.in); lines.hasNextLine(); ) System.out.println(lines.nextLine() + health.health().getStatus());
  }

  @EventListener void on(ApplicationReadyEvent event) throws InterruptedException {
    Thread.sleep(2_000);
    isOpen = true;
  }

  @EventListener void on(ContextClosedEvent event) {
    closing.countDown();
  }

  @Override
  public void close() {
    isOpen = false;
  }

  @LtsRunner("open") @LtsSchedule(cron = "0 0 0 29 2 *") boolean open() {
    return isOpen;
  }

  @LtsRunner("last") String last() throws Exception {
    System.out.println("last job runs");
    closing.await();
    Thread.sleep(1_000);
    return isOpen + " " + background.run().get();
  }

  @LtsRunner("jackson") Item jackson(List<Item> items) {
    return new Item(items.get(0).dryRun(), "secret");
  }

  @LtsRunner("logs") Object logs() {
    LoggerFactory.getLogger("shop").warn("low {}", "stock");
    return MDC.getCopyOfContextMap();
  }

  @LtsRunner("send") void send() {
    jobs.submit(JobType.of("default", String.class).job("sent").taskId("one").feedbackTo("features"));
  }

  @LtsRunner(taskId = "one", shards = true) String one(String text) {
    return "one " + text;
  }

  @LtsRunner String others() {
    return "others";
  }

  @Bean static ObjectMapper mapper() {
    return new ObjectMapper();
  }

  @Bean static ResultListener results() {
    return result -> System.out.println("result " + result.message());
  }

  @Bean static Hook hook() {
    return (job, next) -> {
      MDC.put("hook", MDC.get("lts.type"));
      return next.run(job);
    };
  }

  @Bean static ObservationRegistry registry() {
    var registry = ObservationRegistry.create();
    registry.observationConfig().observationHandler(new ObservationHandler<>() {
      public boolean supportsContext(Observation.Context context) {
        return true;
      }

      public void onStop(Observation.Context context) {
        System.out.println(context.getName() + context.getLowCardinalityKeyValues() + " " + context.getError());
      }
    });
    return registry;
  }
}
