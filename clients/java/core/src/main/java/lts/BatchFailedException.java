package lts;

import java.util.List;
import lts.proto.SubmitResult;

/** Some jobs of {@link Client#submitMany} were not confirmed. The others are stored. */
public final class BatchFailedException extends RuntimeException {
  private static final long serialVersionUID = 1;

  private final SubmitResult[] results;

  BatchFailedException(List<SubmitResult> results, List<SubmitResult> rejected) {
    super(rejected.size() + " of " + results.size() + " jobs are not confirmed; the first: " + rejected.get(0).getMessage());
    this.results = results.toArray(SubmitResult[]::new);
  }

  /** One result for each job, in order. A REJECTED job can safely be sent again with the instance id of its result. */
  public List<SubmitResult> results() {
    return List.of(results);
  }
}
