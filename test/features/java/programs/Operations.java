import java.nio.file.*;
import java.time.*;
import java.time.temporal.ChronoUnit;
import java.util.*;
import java.util.stream.Collectors;
import lts.*;

/** The types and actions that conformance/operate-cases.ts and option-cases.ts specify. The client has the worker's group. */
public record Operations(Client client, String group) {
  record Bill(int order) {}

  record Receipt(int total) {}

  static final JobType<Bill, Receipt> BILL = JobType.of("bill", Bill.class).returns(Receipt.class);
  static final JobType<Bill, Integer> INBOX = JobType.of("inbox", Bill.class).returns(Integer.class);
  static final Duration HOUR = Duration.ofHours(1);
  static final Instant NEW_YEAR = Instant.parse("2040-01-01T00:00:00Z");

  static Receipt bill(Bill bill, JobContext job) {
    TestProgram.note("start", job).log("charging " + bill.order);
    if (!Files.exists(Path.of(TestProgram.options.effects() + ".pay-" + bill.order))) throw new DoNotRetry("not paid");
    TestProgram.note("done", job);
    return new Receipt(bill.order * 2);
  }

  static int inbox(Bill bill, JobContext job) {
    int sum = job.receive("first", "item").value(Integer.class) + job.receive("second", "item").value(Integer.class);
    TestProgram.note("done", job);
    return sum + bill.order;
  }

  Object obey(JobContext job, TestProgram.Action action) {
    var text = action.text();
    return switch (action.name()) {
      case "failed" -> client.runs(BILL).openFailures().key(text).list()
          .map(run -> run.payload().order).sorted().map(String::valueOf).collect(Collectors.joining(","));
      case "retry-all" -> client.runs(BILL).key(text).retry().size();
      case "retry" -> client.run(text).as(BILL).retry().result(TestProgram.PATIENT).total;
      case "cancel-all" -> client.runs(BILL).key(text).cancel();
      case "logs" -> client.run(text).logs().map(RunLogLine::text).collect(Collectors.joining(","));
      case "rest" -> {
        job.restKey(HOUR);
        yield "rests";
      }
      case "send" -> client.sendOrStart(INBOX.job(new Bill(100)).taskId(text), "item", action.count()).id();
      case "trigger" -> client.schedules(group).triggerPeriod("monthly", text).id();
      case "backfill" -> client.schedules(group).backfill("monthly", text).size();
      case "apply" -> {
        var yearly = JobType.of(text, "bill", Bill.class).job(new Bill(1)).taskId("yearly").cron("@yearly", ZoneOffset.UTC);
        var applied = client.apply(List.of(yearly), group, action.count());
        var changes = applied.changes().stream().map(each -> each.change() + " " + each.group());
        yield applied.isSuperseded() ? "superseded" : changes.sorted().collect(Collectors.joining(","));
      }
      case "options" -> new Operations(client.withGroup(group + "-idle"), group + "-idle").makeAll();
      default -> throw new IllegalArgumentException(action.name());
    };
  }

  String makeAll() {
    client.submitMany(List.of(
        named("priority").priority(7),
        named("at").at(NEW_YEAR),
        named("backoff").retries(4).jitter(0.25).backoff(Duration.ofSeconds(1), Duration.ofMinutes(1)),
        named("retry-delay").retries(1).retryDelay(Duration.ofSeconds(5)),
        named("timeout").executionTimeout(Duration.ofSeconds(90)),
        named("start-within").startWithin(HOUR),
        named("at-most-once").atMostOnce(),
        named("max-lost").maxLost(5),
        named("key").key("客户 7"),
        named("request-id").requestId("order/7"),
        named("texts").title("Rechnung März").description("For the tax office"),
        named("params").param("region", "eu"),
        named("replace").replaceWaiting(),
        named("ignore").ignoreOnExist(),
        named("debounce").debounce(Duration.ofHours(2), Duration.ofHours(3)),
        named("result-to").feedbackTo("shop"),
        named("tags").tags("gpu"),
        named("shards").shards(3),
        named("broadcast").broadcast()));
    List.of(
        named("nightly").cron("30 1 * * *", ZoneId.of("Asia/Shanghai")).priority(1).period(ChronoUnit.DAYS)
            .calendar("work-days", CalendarShift.NEXT),
        named("fixed-delay").fixedDelay(HOUR),
        named("limited").every(HOUR).startTime(NEW_YEAR).endTime(NEW_YEAR.plus(Duration.ofDays(1))),
        named("serial").every(HOUR).overlap(Overlap.SERIAL).misfire(Misfire.SKIP))
        .forEach(client.schedules(group)::put);
    client.submit(NewJob.workflow(
        BILL.step("charge", new Bill(1)),
        JobStep.approval("review", HOUR, "Ship it?").when("charge", StepCondition.above("total", 100)),
        JobStep.waitFor("paid", Duration.ofHours(2), "paid").when("charge", StepCondition.equalTo("total", "2")),
        JobStep.pause("pause", Duration.ofMinutes(1)).after("paid"),
        BILL.step("refund", new Bill(1)).afterFailure("review").undoes("charge")).taskId("workflow"));
    return "made";
  }

  static NewJob<Receipt> named(String taskId) {
    return BILL.job(new Bill(1)).taskId(taskId);
  }
}
