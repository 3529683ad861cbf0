package lts.spring;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/** As {@link LtsOnFailure}, for runs that had begun, and were cancelled or replaced. The next run of the task waits for it. */
@Documented
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.METHOD)
public @interface LtsOnCancel {
  /** The job type, which needs an {@link LtsRunner} in this application. It may have placeholders. */
  String value();
}
