package lts;

import lts.proto.DurableStepError;

/** A durable step has failed for good. Catch it to compensate; otherwise the run fails without a retry. */
public final class StepFailedException extends RuntimeException {
  private static final long serialVersionUID = 1;

  private final String step;
  private final DurableStepError error;

  StepFailedException(String step, DurableStepError error) {
    super("step " + step + " failed: " + error.getMessage());
    this.step = step;
    this.error = error;
  }

  /** The name of the step. */
  public String step() {
    return step;
  }

  /** STEP_TIMEOUT, INVALID_ARGUMENT, RESULT_TOO_LARGE or RUN_TOO_LARGE. It is empty if the step itself has thrown. */
  public String code() {
    return error.getCode();
  }

  /** The full name of the class that the last try has thrown, or empty. Only the attempt of that try has it as the cause. */
  public String errorType() {
    return error.getType();
  }

  /** Returns the message, and the stack of the last try. */
  String describe() {
    return (getMessage() + "\n" + error.getStack()).strip();
  }
}
