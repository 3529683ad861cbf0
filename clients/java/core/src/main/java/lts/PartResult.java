package lts;

import lts.proto.BatchResult;

/** The end of one part. */
public final class PartResult {
  private final BatchResult part;
  private final Json mapper;

  PartResult(BatchResult part, Json mapper) {
    this.part = part;
    this.mapper = mapper;
  }

  public String name() {
    return part.getName();
  }

  /** The id of the part in this run. A rerun has new ids, so build no name or payload from it. */
  public String runId() {
    return part.getInstanceId();
  }

  public boolean succeeded() {
    return part.getSucceeded();
  }

  /** The result as text, or the error, which is truncated at 64 KiB. */
  public String message() {
    return part.getResult();
  }

  /** What the runner has returned. Throws {@link DoNotRetry} if the part has not succeeded, or if its result was truncated. */
  public <R> R result(Class<R> type) {
    if (!succeeded()) throw new DoNotRetry("part " + name() + " did not succeed: " + message());
    return mapper.readResult(message(), type, "the result of part " + name());
  }
}
