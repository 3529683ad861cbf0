package lts;

/** Receives the ends of jobs with {@link NewJob#feedbackTo}, at least once and on several threads. */
@FunctionalInterface
public interface ResultListener {
  /** A return acknowledges the result. After an exception, or 30 s without a return, it is delivered again. */
  void onResult(RunResult result) throws Exception;
}
