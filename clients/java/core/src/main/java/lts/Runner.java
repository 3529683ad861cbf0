package lts;

/** The code of a job type. Its thread is interrupted when the attempt must stop, and only {@link Done} is a success then. */
@FunctionalInterface
public interface Runner {
  /**
   * Does the work. An exception uses a retry, except {@link DoNotRetry} and {@link Sleep}.
   *
   * @return null, a text, a value as for {@link NewJob#json}, or a Future or CompletionStage of these
   */
  Object run(JobContext job) throws Exception;
}
