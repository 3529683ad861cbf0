package shop;

import static org.junit.jupiter.api.Assertions.*;
import static shop.Application.SWEEPS;

import java.time.Duration;
import lts.*;
import lts.spring.*;
import org.junit.jupiter.api.*;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.context.SpringBootTest;

@LtsTest
@SpringBootTest(properties = "sweep.delay=1h")
class SetUpTest {
  static final Duration PATIENT = Duration.ofMinutes(3);

  @Autowired TestServer lts;
  @Autowired LtsJobs jobs;

  @BeforeEach
  void findsTheSchedulesButNoRun(RepetitionInfo repetition) throws InterruptedException {
    assertTrue(jobs.schedules().get("sweep").isPresent());
    // A worker would take the first run of the schedule in this time.
    Thread.sleep(500);
    assertEquals(0, SWEEPS.get());
    if (repetition.getCurrentRepetition() == 1) return;
    lts.busyTimeout(PATIENT).settle();
    assertEquals(1, SWEEPS.get());
  }

  @AfterEach
  void forget() {
    SWEEPS.set(0);
  }

  @RepeatedTest(2)
  void runsJobsAfterTheSetUpOrWhenThatSettles() {
    jobs.submit(Statements.CUSTOMERS.job()).await(PATIENT);
    lts.busyTimeout(PATIENT).settle();
    assertEquals(1, SWEEPS.get());
  }
}
