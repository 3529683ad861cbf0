package lts;

import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** Some jobs of {@link Client#submitMany} were not confirmed. The others are stored. */
public final class BatchFailedException extends RuntimeException {
  private static final long serialVersionUID = 1;

  private final TreeMap<Integer, LtsException> errors;
  private final transient Map<Integer, Run<?>> runs;

  BatchFailedException(TreeMap<Integer, LtsException> errors, Map<Integer, Run<?>> runs) {
    super(errors.size() + " of " + (errors.size() + runs.size()) + " jobs are not confirmed; the first: "
        + errors.firstEntry().getValue().getMessage());
    this.errors = errors;
    this.runs = runs;
  }

  /** The positions of the jobs that are not confirmed. One with a request id can safely be sent again. */
  public List<Integer> failedIndexes() {
    return List.copyOf(errors.keySet());
  }

  /** The errors of those jobs, by position. Each job can safely be sent again with the instance id of its error. */
  public Map<Integer, LtsException> errors() {
    return Collections.unmodifiableMap(errors);
  }

  /** The runs of the other jobs, by position. */
  public Map<Integer, Run<?>> runs() {
    return Collections.unmodifiableMap(runs);
  }
}
