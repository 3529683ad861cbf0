package lts.spring;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/** Gives an {@link LtsRunner} a schedule, named by its task id or else its type. Texts may have placeholders. */
@Documented
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.METHOD)
public @interface LtsSchedule {
  /** An expression as for Spring's {@code @Scheduled}. "-" means no schedule. */
  String cron();

  /**
   * "quartz" for an expression from Quartz, XXL-JOB or ElasticJob: weekday 1 is Sunday, and a year may follow. "spring" for one in
   * which 1 is Monday. The default reads as "spring", but warns of a weekday number beside a ?.
   */
  String dialect() default "";

  /** Time zone. Default: that of the JVM. */
  String zone() default "";

  int retries() default 0;

  /** Time limit of each attempt, such as "10m". Default: none. */
  String timeout() default "0s";

  /** Number of shards of each run. Default: none. */
  int shards() default 0;
}
