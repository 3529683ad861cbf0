package lts;

import java.util.function.Consumer;
import lts.proto.Edge;
import lts.proto.EdgeWhen;
import lts.proto.Step;

/** A step of a {@link NewJob#workflow workflow}, from {@link JobType#step}. It is immutable: each method returns a changed copy. */
public final class JobStep {
  private final NewJob job;
  /** The step without its job. */
  private final Step step;

  JobStep(String name, NewJob job) {
    this(job, Step.newBuilder().setName(name).build());
  }

  private JobStep(NewJob job, Step step) {
    this.job = job;
    this.step = step;
  }

  /** Starts when these steps have succeeded. The runner reads their results with {@link JobContext#input}. */
  public JobStep after(String... steps) {
    return with(fields -> {
      for (var name : steps) {
        if (fields.getAfterList().stream().noneMatch(edge -> edge.getStep().equals(name))) fields.addAfterBuilder().setStep(name);
      }
    });
  }

  /** Starts when this step has failed, and so handles that failure. */
  public JobStep afterFailure(String failed) {
    return with(fields -> fields.addAfter(Edge.newBuilder().setStep(failed).setWhen(EdgeWhen.EDGE_WHEN_FAILURE)));
  }

  /** Starts after this step, with its result as the payload. */
  public JobStep input(String earlier) {
    return after(earlier).with(fields -> fields.setInput(earlier));
  }

  /** Runs once for each of the up to 1,000 items of the list that this step returns. The result is the list of the results. */
  public JobStep forEach(String earlier) {
    return forEach(earlier, "");
  }

  /** As {@link #forEach(String)}, for a list at a path in the result, such as "report.files". */
  public JobStep forEach(String earlier, String path) {
    return after(earlier).with(fields -> fields.getForEachBuilder().setStep(earlier).setPath(path));
  }

  /** Maximum number of the items of {@link #forEach} that are at work. */
  public JobStep maxParallel(int count) {
    return with(fields -> fields.getForEachBuilder().setMaxParallel(count));
  }

  /** Lets the workflow go on if this step fails. */
  public JobStep optional() {
    return with(fields -> fields.setOptional(true));
  }

  /** Returns the step with its final payload. {@code codec} may be null. */
  Step written(Codec codec) {
    return step.toBuilder().setJob(job.inner(codec)).build();
  }

  private JobStep with(Consumer<Step.Builder> change) {
    var fields = step.toBuilder();
    change.accept(fields);
    return new JobStep(job, fields.build());
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof JobStep that && job.equals(that.job) && step.equals(that.step);
  }

  @Override
  public int hashCode() {
    return 31 * job.hashCode() + step.hashCode();
  }
}
