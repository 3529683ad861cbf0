package lts;

import java.lang.System.Logger.Level;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import lts.proto.*;
import org.jspecify.annotations.Nullable;

/** Selects runs to list, retry or cancel, from {@link Client#runs(JobType)}. It is immutable: each filter returns a changed copy. */
public final class RunFilter<P, R extends @Nullable Object> {
  private static final int PAGE_SIZE = 200;

  private final Client client;
  private final JobType<P, R> type;
  private final ListInstancesRequest filter;

  RunFilter(Client client, JobType<P, R> type, ListInstancesRequest filter) {
    this.client = client;
    this.type = type;
    this.filter = filter;
  }

  /** Selects the runs that have one of these states. */
  public RunFilter<P, R> states(JobState first, JobState... others) {
    var states = Stream.concat(Stream.of(first), Stream.of(others)).map(state -> InstanceState.valueOf("INSTANCE_STATE_" + state)).toList();
    return with(filter.toBuilder().clearStates().addAllStates(states));
  }

  /** Selects the failures that nobody has retried or dismissed. A repaired run keeps the state FAILED. */
  public RunFilter<P, R> openFailures() {
    return with(filter.toBuilder().setFailureState(FailureState.FAILURE_STATE_OPEN));
  }

  public RunFilter<P, R> taskId(String taskId) {
    return with(filter.toBuilder().setTaskId(nonEmpty("taskId", taskId)));
  }

  /** Selects the runs with this {@link NewJob#key key}. */
  public RunFilter<P, R> key(String key) {
    return with(filter.toBuilder().setLimitKey(nonEmpty("key", key)));
  }

  /** Selects the runs that have this text in their task id, title, description, type, result or error, in any case. */
  public RunFilter<P, R> text(String text) {
    return with(filter.toBuilder().setText(nonEmpty("text", text)));
  }

  /** Selects the runs that have ended at this time or later. Live runs count by the time at which they are due. */
  public RunFilter<P, R> since(Instant time) {
    return with(filter.toBuilder().setTimeFrom(time.toEpochMilli()));
  }

  /** The exclusive end of the range that {@link #since} begins. */
  public RunFilter<P, R> before(Instant time) {
    // In the contract, the time 0 means none.
    return with(filter.toBuilder().setTimeBefore(Math.max(1, time.toEpochMilli())));
  }

  /** Returns the runs, newest first. Each page is read when the stream needs it. */
  public Stream<ListedRun<P, R>> list() {
    var request = filter.toBuilder().setWithJobs(true).setWithParts(hasType()).setPageSize(PAGE_SIZE);
    return Pages.of("", token -> client.call(AdminServiceGrpc.getListInstancesMethod(), request.setPageToken(token).build()),
        ListInstancesResponse::getNextPageToken)
        .flatMap(page -> page.getInstancesList().stream())
        .map(run -> new ListedRun<>(client, type, run));
  }

  /**
   * Runs the jobs again as {@link Run#retry} does, and returns the new runs. Without {@link #states}, it takes FAILED and LOST. It leaves
   * out work that has run since, and logs each run that is refused.
   */
  public List<Run<R>> retry() {
    var states = filter.getStatesCount() > 0 ? filter : states(JobState.FAILED, JobState.LOST).filter;
    var request = RetryJobsRequest.newBuilder().setNodeGroup(filter.getNodeGroup()).setType(filter.getType()).setPageSize(PAGE_SIZE);
    request.setTaskId(filter.getTaskId()).setLimitKey(filter.getLimitKey()).setText(filter.getText()).addAllStates(states.getStatesList());
    request.setEndedFrom(filter.getTimeFrom()).setEndedBefore(filter.getTimeBefore()).setFailureState(filter.getFailureState());
    var runs = new ArrayList<Run<R>>();
    Pages.of("", token -> client.call(JobServiceGrpc.getRetryJobsMethod(), request.setPageToken(token).build()),
        RetryJobsResponse::getNextPageToken).forEachOrdered(page -> {
          page.getWarningsList().forEach(warning -> Log.write(Level.WARNING, warning));
          for (var retried : page.getJobsList()) {
            var result = Run.submitOf(retried);
            if (!result.getInstanceId().isEmpty()) runs.add(new Run<>(client, result, type.template));
          }
        });
    return runs;
  }

  /** Cancels the live runs as {@link Run#cancel} does, and returns their number. */
  public int cancel() {
    if (filter.getFailureStateValue() != 0) throw new IllegalStateException("an open failure has ended; leave openFailures out");
    var request = CancelJobsRequest.newBuilder().setNodeGroup(filter.getNodeGroup()).setType(filter.getType()).setPageSize(PAGE_SIZE);
    request.setTaskId(filter.getTaskId()).setLimitKey(filter.getLimitKey()).setText(filter.getText()).addAllStates(filter.getStatesList());
    request.setDueFrom(filter.getTimeFrom()).setDueBefore(filter.getTimeBefore()).setWithParts(hasType());
    return Pages.of("", token -> client.call(JobServiceGrpc.getCancelJobsMethod(), request.setPageToken(token).build()),
        CancelJobsResponse::getNextPageToken).mapToInt(CancelJobsResponse::getInstancesCount).sum();
  }

  /** The jobs of a type include its steps and parts. Those of a whole group belong to runs that are selected anyway. */
  private boolean hasType() {
    return !filter.getType().isEmpty();
  }

  private RunFilter<P, R> with(ListInstancesRequest.Builder changed) {
    return new RunFilter<>(client, type, changed.build());
  }

  /** In the contract, an empty text selects all runs. */
  private static String nonEmpty(String name, String value) {
    if (value.isEmpty()) throw new IllegalArgumentException(name + " is empty; leave it out to select all runs");
    return value;
  }
}
