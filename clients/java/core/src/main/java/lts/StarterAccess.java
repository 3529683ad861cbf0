package lts;

import java.lang.reflect.Type;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import lts.proto.Job;
import lts.proto.ScheduleServiceGrpc;
import lts.proto.TypeRules;
import org.jspecify.annotations.Nullable;

/**
 * No part of the API. It is public only because the Spring Boot starter has another package, and it may change in any release.
 *
 * @hidden
 */
public final class StarterAccess {
  /** What a {@link JobType} says about its jobs. {@code options} has no group if the type has that of the client. */
  public record TypeFacts(TypeRules rules, Job options, Class<?> payload, Type result) {}

  private StarterAccess() {}

  /** Returns nothing if the type is of another group. */
  public static Optional<TypeFacts> factsOf(JobType<?, ?> type, Client client, String group) {
    var own = client.namespace.full(type.template.fields().getNodeGroup());
    if (!own.isEmpty() && !own.equals(client.namespace.full(group))) return Optional.empty();
    return Optional.of(new TypeFacts(type.rules(), type.template.fields(), type.payloadClass, type.template.resultType));
  }

  /** Returns the key that a type computes for a payload, which is a text for a String and otherwise JSON. */
  public static <P> Optional<String> computedKey(JobType<P, ?> type, Client client, String payload) {
    if (type.keyOfPayload == null || payload.isEmpty()) return Optional.empty();
    return Optional.of(type.job(client.mapper().readResult(payload, type.payloadClass, "the payload")).fields().getLimitKey());
  }

  /** Registers the runner of the type that these rules name. */
  public static void addRunner(Worker worker, TypeRules rules, Runner runner) {
    worker.add(rules, runner);
  }

  /** Registers the runner of the one handler that these rules announce. */
  public static void addHandler(Worker worker, TypeRules rules, Runner runner) {
    worker.addHandler(rules, runner);
  }

  /** Returns a runner whose code may call steps. Call this before the start of its worker. */
  public static Runner durable(Worker worker, Runner code) {
    return worker.durable(code);
  }

  /** Returns a worker that the caller must close when the JVM exits. */
  public static Worker workerWithoutShutdownHook(Client client, String group) {
    return new Worker(client, group).withoutShutdownHook();
  }

  /** Returns the value of a parameter of a runner or handler: the context, the ended run, or else the payload. */
  public static @Nullable Object argument(JobContext job, Type type, Collection<String> removed) {
    if (type == JobContext.class) return job;
    return type == EndedRun.class ? new EndedRun(job) : job.argument(type, removed);
  }

  public static void declareResult(JobContext job, Type type) {
    job.resultType = type;
  }

  /** Returns a client without a scheduler, whose calls throw an IllegalStateException with this reason. */
  public static Client disabledClient(String reason) {
    return Client.disabled(reason);
  }

  /** Throws INVALID_ARGUMENT with this text, unless an apply would leave the schedule as it is. */
  public static void requireApplied(Client client, NewJob<?> schedule, String owner, long revision, String refusal) {
    var request = client.declarationOf(List.of(schedule), owner, revision).setDryRun(true).setKeepUnlisted(true).build();
    for (var each : AppliedSchedules.of(client.call(ScheduleServiceGrpc.getApplyAllMethod(), request)).changes())
      if (each.change() != ScheduleClient.Change.UNCHANGED && each.change() != ScheduleClient.Change.ENDED)
        throw new LtsException("INVALID_ARGUMENT", refusal, false, null);
  }

  /** Lets a test server take the place of the table lts_submit. */
  public static <R extends @Nullable Object> Run<R> submitAfter(CompletionStage<?> commit, TestServer server, Client client,
      NewJob<R> job) {
    return server.submitAfter(commit, client, job);
  }

  /** Sets what each settle and advance does first. */
  public static void beforeJobsRun(TestServer server, Runnable action) {
    server.beforeJobsRun(action);
  }

  /** Whether this thread runs a job that the worker has asked to stop. */
  public static boolean isInStoppedJob() {
    return JobContext.current().filter(job -> job.attempt.mustStop()).isPresent();
  }
}
