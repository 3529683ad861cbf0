package shop;

import static org.junit.jupiter.api.Assertions.*;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import lts.*;
import lts.spring.*;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.context.annotation.Import;
import org.springframework.transaction.annotation.Transactional;

@LtsTest
@Import(DurableTest.Trials.class)
class DurableTest {
  record Mail(long id) {}

  static final List<String> MAILS = new CopyOnWriteArrayList<>();

  static class Trials {
    @LtsRunner(value = "trial", durable = true)
    void trial(String user, JobContext job) {
      var sent = job.step("welcome", new ResultType<List<Mail>>() {}, key -> {
        MAILS.add("welcome " + user);
        return List.of(new Mail(Long.MAX_VALUE));
      });
      job.sleep("trial", Duration.ofDays(7));
      job.step("offer", key -> MAILS.add("offer after " + sent.get(0).id()));
    }
  }

  /** The transaction of the test is on another thread than the steps. */
  @Test
  @Transactional
  void sleepsForAWeek(@Autowired TestServer lts, @Autowired LtsJobs jobs) {
    jobs.submit(JobType.of("trial", String.class).job("ann"));
    lts.busyTimeout(Duration.ofMinutes(3)).advance(Duration.ofDays(6));
    assertEquals(List.of("welcome ann"), MAILS);
    lts.advance(Duration.ofDays(1));
    assertEquals(List.of("welcome ann", "offer after " + Long.MAX_VALUE), MAILS);
  }
}
