package lts;

import com.google.protobuf.ByteString;
import java.lang.System.Logger.Level;
import java.util.List;
import java.util.Optional;
import lts.proto.*;

/**
 * Manages the schedules of one group, each by its task id. The role submit allows {@link #put}, {@link #get}
 * and {@link #delete}. The other calls need the role operate.
 */
public final class ScheduleClient {
  /** What a call has done to a schedule. ENDED means that a declared one has ended or was deleted, and is not created again. */
  public enum Change { CREATED, CHANGED, DELETED, UNCHANGED, ENDED }

  private final Client client;
  private final String group;

  ScheduleClient(Client client, String group) {
    this.client = client.withGroup(group);
    this.group = group;
  }

  /** Makes a schedule exist as given, also after a delete. A suspended one stays suspended. The job needs a task id and times. */
  public Change put(NewJob<?> schedule) {
    var job = client.build(schedule);
    if (!client.namespace.full(job.getNodeGroup()).equals(client.namespace.full(group)))
      throw new IllegalArgumentException("the job is of group " + job.getNodeGroup() + ", but these are the schedules of " + group);
    var request = PutScheduleRequest.newBuilder().setNodeGroup(group).setJob(job).build();
    var reply = client.call(ScheduleServiceGrpc.getPutScheduleMethod(), request);
    reply.getWarningsList().forEach(warning -> Log.write(Level.WARNING, "schedule " + job.getTaskId() + ": " + warning));
    return changeOf(reply.getOutcome());
  }

  /** Returns nothing if the schedule does not exist, or has ended. */
  public Optional<ScheduleInfo> get(String taskId) {
    var request = GetScheduleRequest.newBuilder().setNodeGroup(group).setTaskId(taskId).setLiveOnly(true).build();
    return LtsException.unlessNotFound(() -> client.call(ScheduleServiceGrpc.getGetScheduleMethod(), request))
        .map(reply -> ScheduleInfo.of(reply.getSchedule()));
  }

  /** Stops a schedule until it is resumed. Waiting runs are cancelled, and running ones go on. */
  public void suspend(String taskId) {
    var request = SuspendScheduleRequest.newBuilder().setNodeGroup(group).setTaskId(taskId).build();
    client.call(ScheduleServiceGrpc.getSuspendScheduleMethod(), request);
  }

  /** Lets a schedule fire again. The times of its suspension are skipped. */
  public void resume(String taskId) {
    var request = ResumeScheduleRequest.newBuilder().setNodeGroup(group).setTaskId(taskId).build();
    client.call(ScheduleServiceGrpc.getResumeScheduleMethod(), request);
  }

  /** Starts one more run now, also of a suspended schedule. */
  public Run<String> trigger(String taskId) {
    return trigger(TriggerScheduleRequest.newBuilder().setTaskId(taskId));
  }

  /** Starts one more run now, with another payload. A text goes as it is, and any other value as JSON. */
  public Run<String> trigger(String taskId, Object payload) {
    return trigger(withPayload(taskId, payload));
  }

  /** What a payload means for a schedule that runs each data period once. */
  public enum Coverage {
    /** It selects only some data, so the run does not change the state of its period. */
    SAMPLE,
    /** The run counts as the run of its period. */
    WHOLE_PERIOD
  }

  /** Like {@link #trigger(String, Object)}, for a schedule that runs each data period once. */
  public Run<String> trigger(String taskId, Object payload, Coverage coverage) {
    return trigger(withPayload(taskId, payload).setSample(coverage == Coverage.SAMPLE).setWholePeriod(coverage == Coverage.WHOLE_PERIOD));
  }

  /** Runs one {@link NewJob#period period} now, also if it has succeeded. It is named as in 2026-12, 2026-12-31 or 2026-12-31T23. */
  public Run<String> triggerPeriod(String taskId, String period) {
    var request = ListPeriodsRequest.newBuilder().setNodeGroup(group).setTaskId(taskId).setPeriod(period).build();
    var periods = client.call(ScheduleServiceGrpc.getListPeriodsMethod(), request).getPeriodsList();
    if (period.isEmpty() || periods.size() != 1)
      throw new IllegalArgumentException("\"" + period + "\" is not one period of the schedule " + taskId + "; for several, use backfill");
    long time = periods.getFirst().getScheduledTime();
    if (time == 0) throw new LtsException("INVALID_ARGUMENT", "the period " + period + " of " + taskId + " is not due yet", false, null);
    return trigger(TriggerScheduleRequest.newBuilder().setTaskId(taskId).setScheduledTime(time));
  }

  /** Runs those of some periods that have not succeeded, and returns the new runs. A range has both ends, as in 2026-10..2026-12. */
  public List<Run<String>> backfill(String taskId, String periods) {
    var request = BackfillScheduleRequest.newBuilder().setNodeGroup(group).setTaskId(taskId).setPeriod(periods).build();
    var reply = client.call(ScheduleServiceGrpc.getBackfillScheduleMethod(), request);
    reply.getWarningsList().forEach(warning -> Log.write(Level.WARNING, "schedule " + taskId + ": " + warning));
    return reply.getInstanceIdsList().stream().map(client::run).toList();
  }

  private TriggerScheduleRequest.Builder withPayload(String taskId, Object payload) {
    var text = ValidText.mended(client.mapper().textOf(payload, "payload"));
    return TriggerScheduleRequest.newBuilder().setTaskId(taskId).setPayload(ByteString.copyFromUtf8(text));
  }

  /** Ends a schedule. Waiting runs are cancelled, and running ones go on. Returns false if there was none. */
  public boolean delete(String taskId) {
    var request = DeleteScheduleRequest.newBuilder().setNodeGroup(group).setTaskId(taskId).build();
    return LtsException.unlessNotFound(() -> client.call(ScheduleServiceGrpc.getDeleteScheduleMethod(), request)).isPresent();
  }

  private Run<String> trigger(TriggerScheduleRequest.Builder request) {
    var reply = client.call(ScheduleServiceGrpc.getTriggerScheduleMethod(), request.setNodeGroup(group).build());
    reply.getWarningsList().forEach(warning -> Log.write(Level.WARNING, "schedule " + request.getTaskId() + ": " + warning));
    return client.run(reply.getInstanceId());
  }

  static Change changeOf(DefinitionOutcome outcome) {
    return switch (outcome) {
      case DEFINITION_OUTCOME_CREATED -> Change.CREATED;
      case DEFINITION_OUTCOME_DELETED -> Change.DELETED;
      case DEFINITION_OUTCOME_UNCHANGED -> Change.UNCHANGED;
      case DEFINITION_OUTCOME_ENDED -> Change.ENDED;
      default -> Change.CHANGED;
    };
  }
}
