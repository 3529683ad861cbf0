package lts.spring;

import java.time.Duration;
import java.time.ZoneId;
import java.time.temporal.ChronoUnit;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.stream.Stream;
import lts.NewJob;
import lts.Overlap;
import org.slf4j.LoggerFactory;
import org.springframework.boot.convert.DurationStyle;
import org.springframework.core.env.Environment;
import org.springframework.util.Assert;

/** Turns one {@link LtsSchedule} into its job. An invalid attribute throws an IllegalArgumentException or a DateTimeException. */
final class ScheduledJob {
  private static final Duration MAX_BACKOFF = Duration.ofHours(1);

  private final RunnerMethod method;
  private final LtsSchedule schedule;
  private final Environment environment;

  ScheduledJob(RunnerMethod method, Environment environment) {
    this.method = method;
    this.environment = environment;
    schedule = method.schedule;
  }

  /** Returns nothing if the schedule is switched off by "-". */
  Optional<NewJob<?>> in(String group, JobTypes types) {
    var times = Stream.of(schedule.cron(), schedule.fixedDelay()).map(each -> text(each).strip()).filter(each -> !each.isEmpty()).toList();
    Assert.isTrue(times.size() == 1, "give either cron or fixedDelay");
    if (times.get(0).equals("-")) return Optional.empty();
    var payload = text(schedule.payload());
    var ofType = types.optionsOf(method.type, payload);
    NewJob<?> job = NewJob.of(group, method.type).with(fields -> fields.mergeFrom(ofType));
    job = job.taskId(method.taskId.isEmpty() ? method.type : method.taskId).payload(payload);
    if (schedule.retries() != -1) job = job.retries(schedule.retries());
    if (!text(schedule.timeout()).isEmpty()) job = job.executionTimeout(duration(schedule.timeout()));
    if (schedule.priority() != Integer.MIN_VALUE) job = job.priority(schedule.priority());
    if (schedule.overlap() != Overlap.DISCARD_LATER) job = job.overlap(schedule.overlap());
    if (!text(schedule.title()).isEmpty()) job = job.title(text(schedule.title()));
    if (schedule.period() != ChronoUnit.FOREVER) job = job.period(schedule.period());
    var needsZone = schedule.period() != ChronoUnit.FOREVER || !text(schedule.calendar()).isEmpty()
        || ofType.hasDataPeriod() || ofType.hasCalendar();
    return Optional.of(withTimes(withCalendar(withShards(withBackoff(job))), needsZone));
  }

  /** Returns why the expression needs a dialect, if it does. */
  Optional<String> ambiguity() {
    return text(schedule.dialect()).isEmpty() ? SpringCron.ambiguityOf(text(schedule.cron()).strip()) : Optional.empty();
  }

  private NewJob<?> withBackoff(NewJob<?> job) {
    var hasMax = !text(schedule.maxBackoff()).isEmpty();
    if (text(schedule.backoff()).isEmpty()) {
      Assert.isTrue(!hasMax, "maxBackoff needs backoff");
      return job;
    }
    var first = duration(schedule.backoff());
    var usualMax = first.compareTo(MAX_BACKOFF) > 0 ? first : MAX_BACKOFF;
    return job.backoff(first, hasMax ? duration(schedule.maxBackoff()) : usualMax);
  }

  private NewJob<?> withCalendar(NewJob<?> job) {
    var name = text(schedule.calendar());
    if (schedule.shift().length == 0) return name.isEmpty() ? job : job.calendar(name);
    Assert.isTrue(schedule.shift().length == 1 && !name.isEmpty(), "give one shift, together with a calendar");
    return job.calendar(name, schedule.shift()[0]);
  }

  private NewJob<?> withShards(NewJob<?> job) {
    var parameters = Stream.of(schedule.shardParameters()).map(this::text).toArray(String[]::new);
    if (schedule.broadcast()) {
      Assert.isTrue(schedule.shards() == 0 && parameters.length == 0, "a broadcast has one shard for each replica; leave out the others");
      return job.broadcastEveryIndex();
    }
    var counted = schedule.shards() > 0 ? job.shards(schedule.shards()) : job;
    return parameters.length > 0 ? counted.shardParameters(parameters) : counted;
  }

  private NewJob<?> withTimes(NewJob<?> job, boolean needsZone) {
    var cron = text(schedule.cron()).strip();
    if (cron.isEmpty()) {
      var delay = text(schedule.fixedDelay()).strip();
      // @Scheduled reads a bare number as milliseconds, and the other attributes read it as seconds.
      Assert.isTrue(!delay.matches("\\d+"), "fixedDelay needs a unit, as in " + delay + "ms or " + delay + "s");
      return (needsZone ? job.zone(zone()) : job).fixedDelay(duration(delay));
    }
    Consumer<String> warn = text -> LoggerFactory.getLogger("lts").warn("the schedule \"{}\" of {}: {}", cron, method, text);
    return SpringCron.addTo(job, cron, text(schedule.dialect()), zone(), warn);
  }

  private ZoneId zone() {
    var zone = text(schedule.zone());
    return zone.isEmpty() ? ZoneId.systemDefault() : ZoneId.of(zone, ZoneId.SHORT_IDS);
  }

  private Duration duration(String attribute) {
    return DurationStyle.detectAndParse(text(attribute).strip(), ChronoUnit.SECONDS);
  }

  private String text(String attribute) {
    return environment.resolveRequiredPlaceholders(attribute);
  }
}
