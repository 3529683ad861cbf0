import java.time.*;
import java.time.temporal.ChronoUnit;
import java.util.*;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Flow;
import java.util.stream.Stream;
import lts.JobType;
import lts.spring.*;
import org.springframework.boot.autoconfigure.AutoConfigurationPackage;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.annotation.Bean;
import org.springframework.core.NestedExceptionUtils;
import org.springframework.scheduling.annotation.Async;
import org.springframework.scheduling.support.CronExpression;

/**
 * Starts and closes an application for each line of its input, which has the name of a bean class and arguments, separated by
 * semicolons. It prints the error, or the next times that Spring has for the property "cron". With the property "stay", the
 * application runs until the next line.
 */
public class Starts {
  static class Scheduled {
    @LtsRunner("report") @LtsSchedule(cron = "${cron}", dialect = "${dialect:}", zone = "GMT+8", retries = 2, timeout = "1m", shards = 2)
    void run() {}
  }

  static class Edited {
    @LtsRunner("report") @LtsSchedule(cron = "${times:@daily}", fixedDelay = "${delay:}", payload = "all", title = "${title:Report}")
    void run(String scope) {}
  }

  static class Named {
    @LtsRunner("日结") @LtsSchedule(cron = "* * * * * *") String settle() {
      return "settled";
    }

    @LtsRunner(taskId = "Report (1) für o'brien") @LtsSchedule(cron = "* * * * * *") String report() {
      return "reported";
    }
  }

  static class Plain {
    @LtsRunner("plain") void run() {}
  }

  static class Sleeper {
    @LtsRunner("sleeper") String run(lts.JobContext job) {
      return job.checkpoint(String.class).orElseThrow(() -> {
        job.save("saved");
        return new lts.Sleep(Duration.ofMillis(1));
      });
    }

    @LtsRunner(value = "steps", durable = true) String steps(lts.JobContext job) {
      return job.step("only", String.class, key -> "stored");
    }
  }

  static class Reactive {
    @LtsRunner Flow.Publisher<String> run() {
      return null;
    }
  }

  static class Unawaited {
    @LtsRunner @Async void run() {}
  }

  static class Hidden {
    @LtsRunner private void run() {}
  }

  static class TwoPayloads {
    @LtsRunner void run(String one, String other) {}
  }

  static class Twice extends Plain {
    @LtsRunner("plain") void again() {}
  }

  static class TwoConstants extends Plain {
    static final JobType<Void, Void> ONE = JobType.of("plain", Void.class).maxRunning(1);
    static final JobType<Void, Void> OTHER = ONE.retries(1);
  }

  static class Settled extends TwoConstants {
    @Bean static JobType<Void, Void> one() {
      return ONE;
    }
  }

  static class TwoBeans extends Settled {
    @Bean static JobType<Void, Void> other() {
      return OTHER;
    }
  }

  @AutoConfigurationPackage(basePackages = "depot")
  static class Sweeper {
    @LtsRunner("sweep") @LtsSchedule(fixedDelay = "1s") String inherits(lts.JobContext job) {
      return job.retriesLeft() + " retries, " + job.task().getJob().getExecutionTimeout() + " ms";
    }

    @LtsRunner(value = "sweep", taskId = "zero") @LtsSchedule(fixedDelay = "1s", retries = 0, timeout = "0s")
    String zero(lts.JobContext job) {
      return inherits(job);
    }
  }

  static class OtherPayload {
    static final JobType<Long, Void> BOOK = JobType.of("book", Long.class);

    @LtsRunner("book") void run(LocalDate day) {}
  }

  static class OtherResult {
    static final JobType<Long, List<Long>> BOOK = JobType.of("book", Long.class).returns(new lts.ResultType<List<Long>>() {});

    @LtsRunner("book") List<String> run(long id) {
      return List.of();
    }
  }

  static class NoResult {
    static final JobType<Void, Long> BOOK = JobType.of("book", Void.class).returns(Long.class);

    @LtsRunner("book") void run() {}
  }

  static class OtherCase extends Plain {
    static final JobType<Void, Void> PLAIN = JobType.of("Plain", Void.class);
  }

  static class NoShards extends Plain {
    static final JobType<Void, Void> PLAIN = JobType.of("plain", Void.class).with(job -> job.shards(2));
  }

  static class Closing {
    record Scope(String tenant) {}

    static final JobType<Scope, Long> CLOSE = JobType.of("close", Scope.class).returns(Long.class)
        .priority(5).key(Scope::tenant).with(job -> job.title("Close").feedbackTo("books"));

    @LtsRunner("close") @LtsSchedule(cron = "0 30 1 * * *", zone = "Asia/Shanghai", payload = "{\"tenant\": \"acme\"}",
        period = ChronoUnit.DAYS, calendar = "open-days", shift = lts.CalendarShift.NEXT)
    long nightly(Scope scope) {
      return 1;
    }

    @LtsRunner(value = "close", taskId = "urgent") @LtsSchedule(fixedDelay = "1h", zone = "UTC", calendar = "open-days", priority = 1)
    CompletableFuture<Long> urgent() {
      return CompletableFuture.completedFuture(1L);
    }
  }

  static class NoRunner {
    @LtsSchedule(cron = "@daily") void run() {}
  }

  public static void main(String[] args) {
    for (var lines = new Scanner(System.in); lines.hasNextLine(); ) {
      var words = lines.nextLine().split(";");
      String outcome;
      try (var context = new SpringApplicationBuilder(Class.forName("Starts$" + words[0]), LtsAutoConfiguration.class)
          .properties(args).run(words)) {
        if (context.getEnvironment().containsProperty("stay")) lines.nextLine();
        var isQuartz = context.getEnvironment().getProperty("dialect", "").equals("quartz");
        outcome = "started" + timesOf(isQuartz ? "-" : context.getEnvironment().getProperty("cron", "-"));
        if (!context.containsBean("ltsHealthIndicator")) outcome += " without health";
      } catch (Exception error) {
        outcome = NestedExceptionUtils.getMostSpecificCause(error).getMessage();
      }
      System.out.println("> " + outcome);
    }
  }

  static String timesOf(String cron) {
    if (cron.equals("-")) return "";
    var times = Stream.iterate(ZonedDateTime.parse("2030-01-01T00:00:01+08:00"), CronExpression.parse(cron)::next);
    return " " + times.skip(1).limit(12).map(ZonedDateTime::toInstant).toList();
  }
}
