package lts;

import lts.proto.Job;
import lts.proto.Task;

/** Makes the stored job of a part. The JobTracker adds what it inherits: root run, period and repeated run. */
final class PartEncoder {
  /** The JobTracker recognizes a workflow with this one step as the proxy of a part in another group. */
  private static final String PROXY_STEP = "lts.part";

  private final Client client;
  private final Task task;

  PartEncoder(Client client, Task task) {
    this.client = client;
    this.task = task;
  }

  /** Whether the part runs in another group than its run. */
  boolean isElsewhere(JobPart<?> part) {
    var group = part.job.fields().getNodeGroup();
    return !group.isEmpty() && !client.namespace.full(group).equals(task.getJob().getNodeGroup());
  }

  /** {@code batchNumber} counts the batches of the attempt from 1. {@code maxParallel} is 0 without a limit. */
  Job encode(JobPart<?> part, String batch, int batchNumber, int maxParallel) {
    var run = task.getJob();
    var job = part.job.inner(client.codec).toBuilder();
    var stored = isElsewhere(part) ? proxyOf(job) : job;
    stored.setTaskId(part.name()).setNodeGroup(run.getNodeGroup());
    stored.setTraceParent(run.getTraceParent()).setTraceState(run.getTraceState()).setBaggage(run.getBaggage());
    stored.getParentBuilder()
        .setInstanceId(task.getInstanceId())
        .setFencingToken(task.getFencingToken())
        .setWaitNumber(batchNumber)
        .setOrigin("batch:" + batch)
        .setStep(true);
    if (maxParallel > 0) stored.getParentBuilder().setMaxParallel(maxParallel);
    return stored.build();
  }

  private static Job.Builder proxyOf(Job.Builder job) {
    var proxy = Job.newBuilder().setType("lts.workflow");
    proxy.getWorkflowBuilder().addStepsBuilder().setName(PROXY_STEP).setJob(job);
    return proxy;
  }
}
