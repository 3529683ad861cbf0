package lts.spring;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * Makes a method of a bean the runner of a job type. It may take a payload and a {@link lts.JobContext}. A return is a
 * success; after the worker's interrupt, only with {@link lts.JobContext#markDone}. A returned future is awaited.
 * The worker declares the rules and limits of the {@link lts.JobType} of that name, which is a bean or a constant of the application.
 * The start fails if that type has another payload or result than the method. Texts may have placeholders.
 */
@Documented
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.METHOD)
public @interface LtsRunner {
  /** The job type. Jobs without one have the type "default". */
  String value() default "default";

  /** Restricts the method to one task. Other tasks of the type go to its method without a task id. */
  String taskId() default "";

  /** Whether the method honours {@link lts.JobContext#shardIndex}. A schedule with shards implies it. */
  boolean shards() default false;

  /**
   * Whether the method may call {@link lts.JobContext#step steps}, sleeps and waits. After each wait it runs again from the top. It must
   * not be transactional itself; call transactional methods of other beans inside its steps.
   */
  boolean durable() default false;

  /** The members that the method may drop from a payload. See {@link lts.JobType#removed}. */
  String[] removed() default {};

  /** Whether the method reads only a part of its payloads, so that it may drop any member. */
  boolean partialPayload() default false;
}
