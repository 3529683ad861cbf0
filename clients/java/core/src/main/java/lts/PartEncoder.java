package lts;

import java.util.function.Consumer;
import lts.proto.Job;
import lts.proto.OnWorkerLoss;
import lts.proto.Task;

/** Makes the stored job of a part. The JobTracker adds what it inherits: root run, period and repeated run. */
final class PartEncoder {
  /** The JobTracker recognizes a workflow with this one step as the proxy of a part in another group. */
  private static final String PROXY_STEP = "lts.part";

  private final Client client;
  private final Task task;
  private final Consumer<String> warn;
  private boolean hasWarnedOfLoss;

  PartEncoder(Client client, Task task, Consumer<String> warn) {
    this.client = client;
    this.task = task;
    this.warn = warn;
  }

  /** Whether the part runs in another group than its run. */
  boolean isElsewhere(JobPart part) {
    var group = part.job.fields().getNodeGroup();
    return !group.isEmpty() && !client.namespace.full(group).equals(task.getJob().getNodeGroup());
  }

  /** {@code batchNumber} counts the batches of the attempt from 1. */
  synchronized Job encode(JobPart part, String batch, int batchNumber) {
    var run = task.getJob();
    var job = part.job.inner(client.codec).toBuilder();
    warnOfWorkerLoss(job);
    var stored = isElsewhere(part) ? proxyOf(job) : job;
    stored.setTaskId(part.name()).setNodeGroup(run.getNodeGroup());
    stored.setTraceParent(run.getTraceParent()).setTraceState(run.getTraceState());
    stored.getParentBuilder()
        .setInstanceId(task.getInstanceId())
        .setFencingToken(task.getFencingToken())
        .setWaitNumber(batchNumber)
        .setOrigin("batch:" + batch)
        .setStep(true);
    return stored.build();
  }

  private static Job.Builder proxyOf(Job.Builder job) {
    var proxy = Job.newBuilder().setType("lts.workflow");
    proxy.getWorkflowBuilder().addStepsBuilder().setName(PROXY_STEP).setJob(job);
    return proxy;
  }

  private void warnOfWorkerLoss(Job.Builder job) {
    var isAtMostOnce = task.getJob().getOnWorkerLoss() == OnWorkerLoss.ON_WORKER_LOSS_FAIL;
    if (hasWarnedOfLoss || !isAtMostOnce || job.getOnWorkerLoss() != OnWorkerLoss.ON_WORKER_LOSS_UNSPECIFIED) return;
    hasWarnedOfLoss = true;
    warn.accept("on_worker_loss FAIL of a run does not apply to its parts; give each part FAIL or REQUEUE");
  }
}
