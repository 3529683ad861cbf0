package lts.spring;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * Makes a method of a bean run as a job of its own after each run of a type that ends FAILED or LOST. It may take the payload, an
 * {@link lts.EndedRun} and a {@link lts.JobContext}, and may drop the same members of the payload as the runner.
 */
@Documented
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.METHOD)
public @interface LtsOnFailure {
  /** The job type, which needs an {@link LtsRunner} in this application. It may have placeholders. */
  String value();

  /** Whether the method takes work back, so that a retry which keeps work needs --force. By default it needs --nothing-undone. */
  boolean[] undoes() default {};
}
