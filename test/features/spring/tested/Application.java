package shop;

import java.time.Duration;
import java.time.LocalDate;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import lts.*;
import lts.spring.*;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.context.annotation.Bean;
import org.springframework.stereotype.Component;
import org.springframework.transaction.annotation.Transactional;

/** The guide's classes, with further schedules. All note their effects. */
@SpringBootApplication
public class Application {
  static final List<String> EFFECTS = new CopyOnWriteArrayList<>();
  static final AtomicInteger SWEEPS = new AtomicInteger();

  /** Jackson reads any JSON string as a Mail, through the second constructor. */
  public static class Mail {
    public String to;

    public Mail() {}

    public Mail(String to) {
      this.to = to;
    }
  }

  public static void main(String[] args) {
    SpringApplication.run(Application.class, args);
  }

  @Component
  static class Declared {
    @LtsRunner("poll") @LtsSchedule(fixedDelay = "${poll.delay:-}", payload = "北京,7天")
    void poll(String parameter, JobContext job) {
      if (job.attempt() == 1) throw new Sleep(Duration.ofMinutes(5));
      EFFECTS.add(parameter + " " + job.now());
    }

    @LtsRunner("cities") @LtsSchedule(cron = "@yearly", shardParameters = {"north", "south"})
    void cities(JobContext job) {
      EFFECTS.add(job.shardIndex() + "/" + job.shardCount() + " " + job.shardParameter());
    }

    @LtsRunner("clear") @LtsSchedule(cron = "@yearly", broadcast = true)
    void clear(JobContext job) {
      EFFECTS.add("clear " + job.shardIndex() + "/" + job.shardCount());
    }

    @LtsRunner("flaky") @LtsSchedule(cron = "@yearly", retries = 3, backoff = "1m", maxBackoff = "3m")
    void flaky(JobContext job) {
      EFFECTS.add("try " + job.now());
      throw new IllegalStateException("down");
    }

    @LtsRunner("held") @Transactional
    public void held(JobContext job) {
      job.runParts("all", List.of(Statements.STATEMENT.part("one", 1L)));
    }

    @LtsRunner("load")
    public void load(LocalDate day) {
      EFFECTS.add("load " + day);
    }

    @LtsRunner("days")
    public List<LocalDate> days() {
      return List.of(LocalDate.of(2030, 1, 31));
    }

    @LtsRunner("old-mails")
    public List<Object> oldMails() {
      return List.of(Map.of("to", List.of("ann@example.com")), List.of("bob@example.com"), 17);
    }

    @LtsRunner("today")
    public String today() {
      return "2030-01-07";
    }

    @LtsRunner("send")
    public void send(Mail mail) {
      EFFECTS.add("send " + mail.to);
    }

    @LtsRunner("send-part")
    public void sendPart(JobContext job) {
      job.runParts("all", List.of(JobType.of("send", Object.class).part("one", Map.of("to", List.of("ann@example.com"))))).requireSuccess();
    }

    @LtsRunner("sweep") @LtsSchedule(fixedDelay = "${sweep.delay:-}")
    void sweep() {
      SWEEPS.incrementAndGet();
    }

    @LtsRunner("slow") @LtsSchedule(cron = "${slow.cron:-}", zone = "UTC", overlap = Overlap.CONCURRENT)
    void slow(JobContext job) {
      if (job.attempt() == 1) throw new Sleep(Duration.ofMinutes(90));
      EFFECTS.add("slow " + job.scheduledTime());
    }
  }

  @Bean Reminders.Mailer mailer() {
    return address -> EFFECTS.add("mail " + address);
  }

  @Bean ResultListener noteResults() {
    return result -> EFFECTS.add("result " + result.type() + " " + result.message());
  }
}
