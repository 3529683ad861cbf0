package lts;

import java.util.Optional;
import lts.proto.JobServiceGrpc;
import lts.proto.SendMessageRequest;
import org.jspecify.annotations.Nullable;

/** One call of {@link Client#sendOrStart(NewJob, String, Object, String)}. */
record SendOrStart<R extends @Nullable Object>(Client client, NewJob<R> job, SendMessageRequest message) {
  /** Maximum runs that one message starts or finds, each of which has ended before the message came. */
  private static final int MAX_STARTS = 10;

  Run<R> send() {
    var given = job.fields();
    if (given.getTaskId().isEmpty()) throw new IllegalArgumentException("sendOrStart needs a job with a taskId, which names its live run");
    if (!given.getInstanceId().isEmpty() || !given.getRequestId().isEmpty())
      throw new IllegalArgumentException("an instanceId or requestId names one run, but messages may start many; give the message an id");
    var passing = job.ignoreOnExist().with(fields -> fields.setPassesMessages(true));
    var request = message.toBuilder().setNodeGroup(client.groupOf(job)).setJobType(JobType.nameOf(given.getType()));
    for (int starts = 0; starts < MAX_STARTS; starts++) {
      var run = sendIfLive(request.clone().setTaskId(given.getTaskId()))
          .or(() -> sendIfLive(request.clone().setInstanceId(client.submit(passing).id())));
      if (run.isPresent()) return run.get();
    }
    var problem = " has no run that takes the message: it is a schedule, or " + MAX_STARTS + " runs have ended at once";
    throw new LtsException("NOT_CHANGEABLE", "task " + given.getTaskId() + problem, false, null);
  }

  private Optional<Run<R>> sendIfLive(SendMessageRequest.Builder request) {
    try {
      return Optional.of(new Run<>(client, client.call(JobServiceGrpc.getSendMessageMethod(), request.build()).getInstanceId(), job));
    } catch (LtsException error) {
      if (error.reason().equals("INSTANCE_NOT_FOUND") || error.reason().equals("NOT_CHANGEABLE")) return Optional.empty();
      throw error;
    }
  }
}
