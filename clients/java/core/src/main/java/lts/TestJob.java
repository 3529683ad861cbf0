package lts;

import java.time.Clock;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import lts.proto.Task;
import org.jspecify.annotations.Nullable;

/** The first attempt of a job, for the unit test of a runner. It needs no server: logs and checkpoints stay in memory. */
public final class TestJob {
  private final List<String> logs = new CopyOnWriteArrayList<>();
  private final JobContext context;

  public TestJob(NewJob<?> job) {
    this(job, null);
  }

  public TestJob(NewJob<?> job, @Nullable Codec codec) {
    var fields = job.written(codec).build(Clock.systemUTC());
    var task = Task.newBuilder().setJob(fields).setInstanceId(fields.getInstanceId()).setAttempt(1).setFencingToken(1);
    task.setScheduledTime(fields.getTriggerTime() > 0 ? fields.getTriggerTime() : System.currentTimeMillis());
    context = new JobContext(new HeldAttempt(task.build(), 0), codec, Clock.systemUTC(), save -> {}, line -> logs.add(line.getText()));
  }

  public JobContext context() {
    return context;
  }

  public List<String> logs() {
    return List.copyOf(logs);
  }

  /** Lets the context report a stop. No thread is interrupted. */
  public void stop() {
    context.attempt.stop(HeldAttempt.Stop.CANCELLED);
  }
}
