package lts;

/** For integrations of frameworks: makes runners durable. Applications use {@link Worker#durableRunner}. */
public final class Durable {
  private Durable() {}

  /** Returns a runner whose code may call steps. Call this before the start of the worker in which that runner is used. */
  public static Runner runner(Worker worker, Runner code) {
    worker.takeDurableRuns();
    return job -> {
      job.durable = new DurableAttempt(job, job.newJournal.get());
      return job.durable.run(code);
    };
  }
}
