package shop;

import static org.junit.jupiter.api.Assertions.*;
import static shop.Application.EFFECTS;

import java.math.BigDecimal;
import java.time.*;
import java.util.*;
import lts.*;
import lts.spring.*;
import org.junit.jupiter.api.*;
import org.junit.jupiter.api.extension.ExtendWith;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.TransactionTemplate;

@LtsTest(now = "2030-01-07T08:00:00+08:00")
class ShopTest {
  static final Duration PATIENT = Duration.ofMinutes(3);

  @Autowired TestServer lts;
  @Autowired LtsJobs jobs;
  @Autowired Billing billing;
  @Autowired Reminders reminders;
  @Autowired Reports reports;
  @Autowired JdbcTemplate jdbc;
  @Autowired TransactionTemplate transaction;

  @BeforeEach
  void forget() {
    lts.busyTimeout(PATIENT);
    EFFECTS.clear();
    jdbc.update("delete from invoice");
  }

  @RepeatedTest(3)
  void seesNoJobOfAnotherTest() {
    assertEquals(Instant.parse("2030-01-07T00:00:00Z"), lts.now());
    lts.advance(Duration.ofDays(4));
    assertEquals(List.of(), EFFECTS);
    reminders.plan("left@example.com");
    jobs.schedules().suspend("report");
  }

  @Test
  void chargesWhatHasCommitted() {
    billing.place(new Billing.Order(1, BigDecimal.TEN, Instant.EPOCH));
    transaction.executeWithoutResult(status -> {
      billing.place(new Billing.Order(2, BigDecimal.ONE, Instant.EPOCH));
      status.setRollbackOnly();
    });
    lts.settle();
    assertEquals(List.of("result charge charged 1"), EFFECTS);
    assertEquals(List.of(1L), jdbc.queryForList("select id from invoice where paid = 10", Long.class));
  }

  @Test
  void failsForAJobThatTheRelayWouldRefuse() {
    transaction.execute(status -> jobs.submitInTransaction(Statements.CUSTOMERS.job().shards(5_000)));
    assertTrue(assertThrows(IllegalStateException.class, lts::settle).getMessage().contains("would refuse"));
  }

  @Test
  void firesDeclaredAndPutSchedules() {
    reports.subscribe("acme", ZoneId.of("Europe/Berlin"));
    lts.advance(Duration.ofHours(7));
    assertEquals("Weekly report", jobs.schedules().get("report").orElseThrow().title());
    assertEquals("7 days of all", jobs.runOfTask("report").orElseThrow().result(PATIENT));
    assertEquals("1 days of acme", jobs.runOfTask("report-acme").orElseThrow().result(PATIENT));
    assertEquals("2 days of x", jobs.schedules().trigger("report", new Reports.Scope("x", 2)).result(PATIENT));
  }

  @Test
  void cutsShardsAndBroadcasts() {
    jobs.schedules().trigger("cities");
    jobs.schedules().trigger("clear");
    lts.settle();
    assertEquals(List.of("0/2 north", "1/2 south", "clear 0/1"), EFFECTS.stream().sorted().toList());
  }

  @Test
  void backsOff() {
    jobs.schedules().trigger("flaky");
    lts.advance(Duration.ofHours(1));
    assertEquals(List.of("00", "01", "03", "06"), EFFECTS.stream().map(effect -> effect.substring(18, 20)).toList());
  }

  @Test
  void mapsAndReduces() {
    var runs = jobs.submitMany(List.of(JobType.of("close-month", Void.class).job(), Statements.asWorkflow()));
    lts.settle();
    assertEquals(List.of(JobState.SUCCEEDED, JobState.SUCCEEDED), runs.stream().map(Run::state).toList());
    assertEquals(List.of("600", "600"), runs.stream().map(run -> jobs.run(run.id()).result(PATIENT)).toList());
  }

  @Test
  void passesAnItemThatIsAText() {
    jobs.submit(NewJob.workflow(JobType.of("days", Void.class).step("days"), JobType.of("load", LocalDate.class).step("load").forEach("days")));
    lts.settle();
    assertEquals(List.of("load 2030-01-31"), EFFECTS);
  }

  @Test
  void passesAResultThatIsAText() {
    jobs.submit(NewJob.workflow(JobType.of("today", Void.class).step("day"), JobType.of("load", LocalDate.class).step("load").input("day")));
    lts.settle();
    assertEquals(List.of("load 2030-01-07"), EFFECTS);
  }

  @Test
  void readsNoOtherPayloadAsAText() {
    var find = JobType.of("old-mails", Void.class).step("find");
    var send = JobType.of("send", Object.class);
    var runs = jobs.submitMany(List.of(
        NewJob.workflow(find, send.step("items").forEach("find")),
        NewJob.workflow(find, send.step("result").input("find")),
        NewJob.workflow(send.step("own", Map.of("to", List.of("ann@example.com")))),
        JobType.of("send-part", Void.class).job()));
    lts.settle();
    assertEquals(List.of(), EFFECTS);
    var states = runs.stream().map(Run::state).toList();
    assertEquals(List.of(JobState.FAILED, JobState.FAILED, JobState.FAILED, JobState.FAILED), states);
  }

  @Test
  void tellsHowToPutAWeekdayOfSpring() {
    var job = Reports.REPORT.job(new Reports.Scope("acme", 1)).taskId("weekly");
    var refusal = assertThrows(LtsException.class, () -> jobs.schedules().put(job.cron("0 0 8 * * 1", ZoneOffset.UTC)));
    assertTrue(refusal.getMessage().contains("write \"0 0 8 * * MON\""), refusal.getMessage());
    jobs.schedules().put(job.cron("0 0 8 * * 1", ZoneOffset.UTC, CronDialect.NODE));
    assertEquals(Optional.of(Instant.parse("2030-01-07T08:00:00Z")), jobs.schedules().get("weekly").orElseThrow().nextTime());
  }

  @Test
  @Transactional
  @ExtendWith(OutputCaptureExtension.class)
  void warnsOnceOfJobsInTheTransactionOfTheTest(CapturedOutput output) {
    var separate = new TransactionTemplate(transaction.getTransactionManager());
    separate.setPropagationBehavior(TransactionTemplate.PROPAGATION_REQUIRES_NEW);
    separate.execute(status -> reminders.plan("ann@example.com"));
    assertFalse(output.getAll().contains("will never run"));
    reminders.plan("bob@example.com");
    reminders.plan("eve@example.com");
    lts.advance(Duration.ofDays(3));
    assertEquals(List.of("mail ann@example.com"), EFFECTS);
    assertEquals(1, output.getAll().lines().filter(line -> line.contains("will never run")).count());
  }

  @Test
  void warnsOfPartsInATransaction() {
    var run = jobs.submit(JobType.of("held", Void.class).job());
    lts.settle();
    assertTrue(run.logs().anyMatch(line -> line.text().contains("runParts waits inside a transaction")));
  }

  @Test
  void archivesInShards() {
    for (int id = 0; id < 450; id++) jdbc.update("insert into invoice (id, settled) values (?, ?)", id, id != 77);
    var run = jobs.schedules().trigger("archive");
    lts.settle();
    assertEquals(new RunInfo.Parts(2, 2, 0), run.info().parts());
    assertEquals(List.of(77L), jdbc.queryForList("select id from invoice", Long.class));
  }

  @Test
  void limitsTheRateOfAKey() {
    jobs.limits().setKey("ann@example.com", JobLimit.startsPerSecond(0.1));
    jobs.submitMany(Collections.nCopies(5, Reminders.REMIND.job(new Reminders.Reminder("ann@example.com"))));
    lts.advance(Duration.ofSeconds(25));
    assertEquals(3, EFFECTS.size());
  }

  @Nested
  @SpringBootTest(properties = {"poll.delay=20m", "slow.cron=0 30 * * * *"})
  class WithFrequentSchedules {
    @Autowired TestServer own;

    @Test
    void waitsAFixedDelayAndOverlaps() {
      own.busyTimeout(PATIENT).advance(Duration.ofMinutes(185));
      var polls = EFFECTS.stream().filter(effect -> effect.startsWith("北京,7天")).map(effect -> Instant.parse(effect.substring(6))).toList();
      assertEquals(Duration.ofMinutes(25), Duration.between(polls.get(0), polls.get(1)));
      var slow = EFFECTS.stream().filter(effect -> effect.startsWith("slow")).toList();
      assertEquals(List.of("slow 2030-01-07T00:30:00Z", "slow 2030-01-07T01:30:00Z"), slow);
    }
  }
}
