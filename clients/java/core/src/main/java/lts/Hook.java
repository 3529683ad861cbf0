package lts;

import java.lang.System.Logger.Level;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/** Code around each attempt, on the thread of its runner. See {@link Worker#around}. */
@FunctionalInterface
public interface Hook {
  /** Returns {@code next.run(job)}, which includes the wait for a returned future. */
  @Nullable Object around(JobContext job, Runner next) throws Exception;

  /** Returns a hook that reports what a runner throws, if that {@link JobContext#isFailure is a failure}. */
  static Hook onError(BiConsumer<JobContext, Throwable> report) {
    return (job, next) -> {
      try {
        return next.run(job);
      } catch (Throwable error) {
        // On a virtual thread, a pending interrupt would close each socket that the report waits for.
        var wasInterrupted = Thread.interrupted();
        try {
          if (job.isFailure(error)) report.accept(job, Outcomes.unwrapped(error));
        } catch (RuntimeException unreported) {
          // The error of the runner decides whether the job is retried.
          Log.write(Level.WARNING, "the error of " + job.attempt + " is not reported: " + Outcomes.describe(unreported));
        }
        if (wasInterrupted) Thread.currentThread().interrupt();
        throw error;
      }
    };
  }
}
