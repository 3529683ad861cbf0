package lts;

/**
 * The code of a job type. Its thread is interrupted when the attempt must stop. A return is then a success only with {@link Done}
 * or {@link JobContext#markDone}.
 */
@FunctionalInterface
public interface Runner {
  /**
   * Does the work. An exception uses a retry, except {@link DoNotRetry} and {@link Sleep}.
   *
   * @return null, a text, a value as for {@link NewJob#json}, or a Future or CompletionStage of these
   */
  Object run(JobContext job) throws Exception;
}
