package lts;

/** Code around each attempt, on the thread of its runner. See {@link Worker#around}. */
@FunctionalInterface
public interface Hook {
  /** Returns {@code next.run(job)}, which includes the wait for a returned future. */
  Object around(JobContext job, Runner next) throws Exception;
}
