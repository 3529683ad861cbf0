package lts;

import java.util.Optional;
import lts.proto.TypeRules;

/** For integrations of frameworks, whose runners are apart from their types. Applications use {@link Worker#runner}. */
public final class Declarations {
  private Declarations() {}

  /** Returns the rules and limits that a worker of this group declares for a type, or nothing if the type is of another group. */
  public static Optional<TypeRules> of(JobType<?> type, Client client, String group) {
    var own = client.namespace.full(type.template.fields().getNodeGroup());
    return own.isEmpty() || own.equals(client.namespace.full(group)) ? Optional.of(type.rules()) : Optional.empty();
  }

  /** Registers the runner of the type that these rules name. */
  public static void addRunner(Worker worker, TypeRules rules, Runner runner) {
    worker.add(rules, runner);
  }

  /** Registers the runner of the one handler that these rules announce. */
  public static void addHandler(Worker worker, TypeRules rules, Runner runner) {
    worker.addHandler(rules, runner);
  }

  /** Returns the run that the job of a handler cleans up after. */
  public static EndedRun endedRunOf(JobContext job) {
    return new EndedRun(job);
  }
}
