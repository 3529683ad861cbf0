package lts.spring;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import java.time.temporal.ChronoUnit;
import lts.CalendarShift;
import lts.Overlap;

/**
 * Gives an {@link LtsRunner} a schedule, named by its task id or else its type. The schedule has the options of the runner's
 * {@link lts.JobType}, unless an attribute replaces them. Texts may have placeholders.
 */
@Documented
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.METHOD)
public @interface LtsSchedule {
  /** An expression as for Spring's {@code @Scheduled}. "-" means no schedule. */
  String cron() default "";

  /** In place of {@link #cron}: the time from the end of one run to the start of the next, such as "30s". "-" means no schedule. */
  String fixedDelay() default "";

  /** The payload of each run: a text for a String parameter, and JSON for any other. */
  String payload() default "";

  /** The name that the console shows, in any language. */
  String title() default "";

  /**
   * "quartz" for an expression from Quartz, XXL-JOB or ElasticJob: weekday 1 is Sunday, and a year may follow. "spring" for one in
   * which 1 is Monday. The default reads as "spring", but refuses a weekday number beside a ?.
   */
  String dialect() default "";

  /** Time zone. Default: that of the JVM. */
  String zone() default "";

  /** HOURS, DAYS, WEEKS or MONTHS: each run gets the one before its time as {@link lts.JobContext#period}. Default: none. */
  ChronoUnit period() default ChronoUnit.FOREVER;

  /** The name of a calendar of the scheduler, whose closed times are left out. */
  String calendar() default "";

  /** What happens to a time on a closed day of the {@link #calendar}. Default: it is left out. With a period, give it explicitly. */
  CalendarShift[] shift() default {};

  /** Smaller numbers run first. Default: that of the type, else 100. */
  int priority() default Integer.MIN_VALUE;

  /** Default: those of the {@link lts.JobType}, else none. */
  int retries() default -1;

  /** Delay before the first retry, such as "10s". It doubles for each further one. Default: as for the type, else 30 s before each. */
  String backoff() default "";

  /** Longest delay of {@link #backoff}. Default: one hour. */
  String maxBackoff() default "";

  /** Time limit of each attempt, such as "10m". "0s" means none. Default: that of the type, else none. */
  String timeout() default "";

  /** Number of shards of each run. Default: none. */
  int shards() default 0;

  /** One parameter for each shard, for {@link lts.JobContext#shardParameter}. Their number is the default of {@link #shards}. */
  String[] shardParameters() default {};

  /** Runs one shard for each replica. The shard of a replica that has left moves to another one. */
  boolean broadcast() default false;

  /** What happens at a time when the previous run has not ended. */
  Overlap overlap() default Overlap.DISCARD_LATER;
}
