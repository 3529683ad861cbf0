package lts;

import org.jspecify.annotations.Nullable;

/**
 * The end of one part.
 *
 * @param runId the id of the part in this run. A rerun has new ids, so build no name or payload from it
 * @param message the result as text, or the error, which is truncated at 64 KiB
 */
public record PartResult<R extends @Nullable Object>(String name, String runId, boolean succeeded, String message, R result) {
  /** What the runner has returned. Throws {@link DoNotRetry} if the part has not succeeded. */
  @Override
  public R result() {
    if (!succeeded) throw new DoNotRetry("part " + name + " did not succeed: " + message);
    return result;
  }
}
