package lts;

import org.jspecify.annotations.Nullable;

/** The code of a job with its hooks, as a {@link Hook} gets it. Its thread is interrupted when the attempt must stop. */
@FunctionalInterface
public interface Runner {
  /**
   * Does the work. An exception uses a retry, except {@link DoNotRetry} and {@link Sleep}.
   *
   * @return null, a text, a value as for {@link NewJob#json}, or a Future or CompletionStage of these
   */
  @Nullable Object run(JobContext job) throws Exception;
}
