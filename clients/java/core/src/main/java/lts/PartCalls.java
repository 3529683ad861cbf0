package lts;

import io.grpc.MethodDescriptor;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CancellationException;
import java.util.function.Consumer;
import lts.HeldAttempt.Stop;
import lts.proto.*;

/** The calls of one attempt about its parts. Each waits out an outage, and throws a CancellationException when the attempt must stop. */
final class PartCalls {
  private static final List<InstanceState> LIVE_STATES = List.of(InstanceState.INSTANCE_STATE_WAITING, InstanceState.INSTANCE_STATE_READY,
      InstanceState.INSTANCE_STATE_EXECUTING, InstanceState.INSTANCE_STATE_CANCELLING);

  private final Client client;
  private final HeldAttempt attempt;
  private final Consumer<String> warn;

  PartCalls(Client client, HeldAttempt attempt, Consumer<String> warn) {
    this.client = client;
    this.attempt = attempt;
    this.warn = warn;
  }

  ReadBatchResponse read(ReadBatchRequest.Builder request) {
    var task = attempt.task;
    request.setInstanceId(task.getInstanceId()).setNodeGroup(task.getJob().getNodeGroup()).setFencingToken(task.getFencingToken());
    var reply = call(JobServiceGrpc.getReadBatchMethod(), request.build());
    if (reply.getRefusal().isEmpty()) return reply;
    attempt.endCause = reply.getEndCause();
    throw new DoNotRetry(reply.getRefusal());
  }

  /** Returns when all parts are stored. {@code onJoined} gets the id of each one that was stored before, without a batch. */
  void send(List<Job> parts, Consumer<String> onJoined) {
    var open = parts;
    for (int failures = 0; !open.isEmpty(); failures++) {
      if (failures > 0) pause(Time.backoff(failures));
      // A gateway that stored a part would add it later, when its run may have ended.
      var request = SubmitJobsRequest.newBuilder().addAllJobs(open).setNoFailStore(true).build();
      var results = call(JobServiceGrpc.getSubmitJobsMethod(), request).getResultsList();
      requireStored();
      var refused = new ArrayList<Job>();
      for (int at = 0; at < open.size(); at++) {
        if (!isStored(open.get(at).getTaskId(), results.get(at), onJoined)) refused.add(open.get(at));
      }
      open = refused;
    }
  }

  /** Interrupts the attempt if a restored store has lost its parts, which would pass for ended ones. */
  void requireStored() {
    if (attempt.lastPart == null) return;
    var request = GetInstanceRequest.newBuilder().setInstanceId(attempt.lastPart).setWithoutPayload(true);
    request.setNodeGroup(attempt.task.getJob().getNodeGroup());
    if (LtsException.unlessNotFound(() -> call(AdminServiceGrpc.getGetInstanceMethod(), request.build())).isEmpty())
      throw stop(Stop.PARTS_LOST);
  }

  /** Returns the type of a part of the run that has not ended, if there is one. */
  Optional<String> findLivePart() {
    var request = ListInstancesRequest.newBuilder().setParent(attempt.task.getInstanceId()).addAllStates(LIVE_STATES).setPageSize(1);
    request.setNodeGroup(attempt.task.getJob().getNodeGroup());
    do {
      var page = call(AdminServiceGrpc.getListInstancesMethod(), request.build());
      if (page.getInstancesCount() > 0) return Optional.of(JobType.nameOf(page.getInstances(0).getJob().getType()));
      request.setPageToken(page.getNextPageToken());
    } while (!request.getPageToken().isEmpty());
    return Optional.empty();
  }

  void pause(long millis) {
    try {
      Thread.sleep(millis);
    } catch (InterruptedException stop) {
      Thread.currentThread().interrupt();
    }
    throwIfStopped();
  }

  private boolean isStored(String name, SubmitResult result, Consumer<String> onJoined) {
    var outcome = result.getOutcome();
    if (outcome == SubmitOutcome.SUBMIT_OUTCOME_ACCEPTED || outcome == SubmitOutcome.SUBMIT_OUTCOME_DUPLICATE_IGNORED) {
      attempt.lastPart = result.getInstanceId();
      if (outcome == SubmitOutcome.SUBMIT_OUTCOME_DUPLICATE_IGNORED) onJoined.accept(result.getInstanceId());
      else if (!result.getMessage().isEmpty()) warn.accept(result.getMessage());
      return true;
    }
    if (result.getReason().equals("PARENT_OVER")) throw stop(Stop.ATTEMPT_OVER);
    if (outcome != SubmitOutcome.SUBMIT_OUTCOME_REJECTED || result.getMayRepeat()) return false;
    if (result.hasEndCause()) attempt.endCause = result.getEndCause();
    var problem = result.getReason().equals("INSTANCE_ID_CONFLICT")
        ? " was added before with other content; give each part a name of its own, and the same content in each attempt"
        : " was refused: " + result.getMessage();
    throw new LtsException(result.getReason(), "part " + name + problem, false, null);
  }

  private <Q, R> R call(MethodDescriptor<Q, R> method, Q request) {
    for (int failures = 1; ; failures++) {
      throwIfStopped();
      try {
        return client.call(method, request);
      } catch (LtsException error) {
        if (error.reason().equals("PARENT_OVER")) throw stop(Stop.ATTEMPT_OVER);
        if (!error.isTransient()) throw error;
      }
      pause(Time.backoff(failures));
    }
  }

  private void throwIfStopped() {
    if (attempt.mustStop() || Thread.currentThread().isInterrupted()) throw new CancellationException(attempt + " must stop");
  }

  private CancellationException stop(Stop reason) {
    attempt.stop(reason);
    return new CancellationException(attempt + " is " + reason.text);
  }
}
