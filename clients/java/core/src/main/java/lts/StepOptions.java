package lts;

import java.time.Duration;
import lts.proto.RetryPolicy;
import lts.proto.StepFailure;

/** The options of a durable step. It is immutable. */
public final class StepOptions {
  static final StepOptions NONE = new StepOptions();
  private static final int MAX_RETRIES = 1_000;

  /** 0 if it is not set. */
  final long timeoutMs;
  final boolean undoes;
  /** Null if they are not set. */
  private final Integer retries;
  private final RetryPolicy policy;

  /** Options that change nothing. */
  public StepOptions() {
    this(null, null, 0, false);
  }

  private StepOptions(Integer retries, RetryPolicy policy, long timeoutMs, boolean undoes) {
    this.retries = retries;
    this.policy = policy;
    this.timeoutMs = timeoutMs;
    this.undoes = undoes;
  }

  /** Number of further tries after an error. Default: 3. */
  public StepOptions retries(int count) {
    // The scheduler would refuse a wrong number only when the step has failed.
    if (count < 0 || count > MAX_RETRIES) throw new IllegalArgumentException("retries is " + count + "; give 0 to " + MAX_RETRIES);
    return new StepOptions(count, policy, timeoutMs, undoes);
  }

  /** See {@link NewJob#retryDelay}. */
  public StepOptions retryDelay(Duration delay) {
    return withPolicyOf(NewJob.of("", "").retryDelay(delay));
  }

  /** See {@link NewJob#backoff}. */
  public StepOptions backoff(Duration first, Duration longest) {
    return withPolicyOf(NewJob.of("", "").backoff(first, longest));
  }

  /** Time after which the thread of a try is interrupted. The try then fails with the code STEP_TIMEOUT. Default: none. */
  public StepOptions executionTimeout(Duration limit) {
    return new StepOptions(retries, policy, Limits.millis("executionTimeout", limit), undoes);
  }

  /** Marks a step that takes back earlier work, as a refund does. Once it has run, code that goes on without it fails the run. */
  public StepOptions undoes() {
    return new StepOptions(retries, policy, timeoutMs, true);
  }

  /** Takes the settings that are not set from the defaults. */
  StepOptions orElse(StepOptions defaults) {
    return new StepOptions(retries == null ? defaults.retries : retries, policy == null ? defaults.policy : policy,
        timeoutMs == 0 ? defaults.timeoutMs : timeoutMs, undoes || defaults.undoes);
  }

  /** Returns the report of a failed try, with these settings. */
  StepFailure.Builder newFailure() {
    var failure = StepFailure.newBuilder();
    if (retries != null) failure.setMaxRetryTimes(retries);
    return policy == null ? failure : failure.setRetryPolicy(policy);
  }

  private StepOptions withPolicyOf(NewJob<?> job) {
    return new StepOptions(retries, job.fields().getRetryPolicy(), timeoutMs, undoes);
  }
}
