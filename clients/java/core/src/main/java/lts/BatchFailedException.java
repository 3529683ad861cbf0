package lts;

import java.util.List;
import java.util.stream.IntStream;
import lts.proto.SubmitOutcome;
import lts.proto.SubmitResult;

/** Some jobs of {@link Client#submitMany} were not confirmed. The others are stored. */
public final class BatchFailedException extends RuntimeException {
  private static final long serialVersionUID = 1;

  private final SubmitResult[] results;

  BatchFailedException(List<SubmitResult> results, List<SubmitResult> rejected) {
    super(rejected.size() + " of " + results.size() + " jobs are not confirmed; the first: " + rejected.get(0).getMessage());
    this.results = results.toArray(SubmitResult[]::new);
  }

  /** The positions of the jobs that are not confirmed. One with a request id can safely be sent again. */
  public List<Integer> failedIndexes() {
    return IntStream.range(0, results.length).filter(at -> isRejected(results[at])).boxed().toList();
  }

  static boolean isRejected(SubmitResult result) {
    return result.getOutcome() == SubmitOutcome.SUBMIT_OUTCOME_REJECTED || result.getOutcome() == SubmitOutcome.SUBMIT_OUTCOME_NOT_OWNER;
  }

  /** One result for each job, in order. A REJECTED job can safely be sent again with the instance id of its result. */
  public List<SubmitResult> results() {
    return List.of(results);
  }
}
