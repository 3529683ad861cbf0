package lts;

import java.time.Duration;
import java.util.List;
import java.util.function.Consumer;
import lts.proto.Edge;
import lts.proto.EdgeWhen;
import lts.proto.Step;
import lts.proto.Wait;
import org.jspecify.annotations.Nullable;

/** A step of a {@link NewJob#workflow workflow}, from {@link JobType#step}. It is immutable: each method returns a changed copy. */
public final class JobStep {
  private final NewJob<?> job;
  /** The step without its job. */
  private final Step step;

  JobStep(String name, NewJob<?> job) {
    this(job, Step.newBuilder().setName(name).build());
  }

  private JobStep(NewJob<?> job, Step step) {
    this.job = job;
    this.step = step;
  }

  /** Returns a step that waits for this long, without a worker. */
  public static JobStep pause(String name, Duration length) {
    return waiting(name, Wait.newBuilder(), length);
  }

  /** Returns a step that waits for a {@link Run#signal(String, Object) signal}, whose value is its result. It fails at the timeout. */
  public static JobStep waitFor(String name, Duration timeout, String signal) {
    return waiting(name, Wait.newBuilder().setSignal(signal), timeout);
  }

  /** Returns a step that waits for {@link Run#approve}, or for a decision in the console. It fails at a rejection or the timeout. */
  public static JobStep approval(String name, Duration timeout, String question) {
    return waiting(name, Wait.newBuilder().setApproval(true).setText(question), timeout);
  }

  private static JobStep waiting(String name, Wait.Builder wait, Duration timeout) {
    wait.setTimeout(Limits.millis("the wait of step " + name, timeout));
    return new JobStep(name, NewJob.of("", "lts.wait").with(fields -> fields.setWait(wait)));
  }

  /** Lets a wait for a signal or an approval succeed at its timeout, with an empty result. */
  public JobStep succeedOnTimeout() {
    if (!job.fields().hasWait()) throw new IllegalStateException("step " + step.getName() + " is no wait, so it has no such timeout");
    return new JobStep(job.with(fields -> fields.getWaitBuilder().setSucceedOnTimeout(true)), step);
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

  /** Starts after this step if its result meets the condition, and is skipped otherwise. Several conditions must all hold. */
  public JobStep when(String earlier, StepCondition condition) {
    return after(earlier).with(fields -> fields.getAfterBuilderList().stream()
        .filter(edge -> edge.getStep().equals(earlier))
        .forEach(edge -> edge.addConditions(condition.fields)));
  }

  /** Starts as soon as one of its earlier steps lets it, and not only when all do. */
  public JobStep any() {
    return with(fields -> fields.setAny(true));
  }

  /** Runs only if the workflow fails, after all other steps. It does not handle the failure. */
  public JobStep onAnyFailure() {
    return with(fields -> fields.setOnAnyFailure(true));
  }

  /** Says that the step takes back these steps, or without names any earlier work. A retry then does not count on that work. */
  public JobStep undoes(String... steps) {
    return with(fields -> fields.setUndoes(true).addAllUndoneSteps(List.of(steps)));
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

  /** Returns the step with its final payload. */
  Step written(@Nullable Codec codec) {
    return step.toBuilder().setJob(job.inner(codec)).build();
  }

  private JobStep with(Consumer<Step.Builder> change) {
    var fields = step.toBuilder();
    change.accept(fields);
    return new JobStep(job, fields.build());
  }

  @Override
  public boolean equals(@Nullable Object other) {
    return other instanceof JobStep that && job.equals(that.job) && step.equals(that.step);
  }

  @Override
  public int hashCode() {
    return 31 * job.hashCode() + step.hashCode();
  }
}
