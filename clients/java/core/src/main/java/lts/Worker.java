package lts;

import java.lang.System.Logger.Level;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import lts.proto.TakeTasksRequest;
import lts.proto.TypeRules;
import org.jspecify.annotations.Nullable;

/** Runs the jobs of one group, each on a new virtual thread, and extends their leases meanwhile. It can be started once. */
public final class Worker implements AutoCloseable {
  private final Client client;
  private final TakeTasksRequest.Builder poll = TakeTasksRequest.newBuilder().setLease(60_000).setVersion(Protocol.VERSION);
  private final Map<String, Runner> runners = new LinkedHashMap<>();
  private final List<Hook> hooks = new ArrayList<>();
  /** What the handlers add to the rules of their types. */
  private final List<TypeRules> announced = new ArrayList<>();
  private boolean hasShutdownHook = true;
  private int slots = 8;
  private long graceMs = 10_000;
  private long stopWaitMs;
  private volatile Session session;
  private boolean isClosed;

  public Worker(Client client, String group) {
    this.client = client;
    poll.setNodeGroup(client.namespace.full(group));
    poll.setHost(Limits.cut(hostName(), 100)).setPid((int) ProcessHandle.current().pid());
    poll.setNodeId(poll.getHost() + "-" + poll.getPid() + "-" + UUID.randomUUID().toString().substring(0, 6));
    poll.setProcessId(NewJob.newId());
  }

  /**
   * Registers the code of a typed job. A return is a success; after the worker's interrupt, only with
   * {@link JobContext#markDone}.
   */
  public <P, R extends @Nullable Object> Worker runner(JobType<P, R> type, JobType.Handler<P, R> handler) {
    requireOwnGroup(type);
    return add(type.rules(), runnerOf(type, handler));
  }

  /** Registers the code of a typed job without a result. */
  public <P> Worker voidRunner(JobType<P, @Nullable Void> type, JobType.VoidHandler<P> handler) {
    return runner(type, (payload, job) -> {
      handler.run(payload, job);
      return null;
    });
  }

  /** Registers code that may call {@link JobContext#step steps}, sleeps and waits. After each wait it runs again from the top. */
  public <P, R extends @Nullable Object> Worker durableRunner(JobType<P, R> type, JobType.Handler<P, R> handler) {
    requireOwnGroup(type);
    var durable = durable(runnerOf(type, handler));
    return add(type.rules(), job -> {
      // A refused payload must leave no failure in the journal.
      job.argument(type.payloadClass, type.removed);
      return durable.run(job);
    });
  }

  /** Registers a {@link #durableRunner} without a result. */
  public <P> Worker durableVoidRunner(JobType<P, @Nullable Void> type, JobType.VoidHandler<P> handler) {
    return durableRunner(type, (payload, job) -> {
      handler.run(payload, job);
      return null;
    });
  }

  /**
   * Registers code that runs as a job of its own after each run that ends FAILED or LOST, with at least 10 retries. This worker must
   * also have its runner. A retry that keeps work of such a run needs --nothing-undone.
   */
  public <P> Worker onFailure(JobType<P, ?> type, JobType.EndHandler<P> handler) {
    return addHandler(type, TypeRules.newBuilder().setOnFailure(true), handler);
  }

  /** The same, and says whether the handler takes work back. If it does, a retry that keeps work needs --force. */
  public <P> Worker onFailure(JobType<P, ?> type, boolean undoes, JobType.EndHandler<P> handler) {
    return addHandler(type, TypeRules.newBuilder().setOnFailure(true).setOnFailureUndoes(undoes), handler);
  }

  /** As {@link #onFailure}, for runs that had begun, and were cancelled or replaced. The next run of the task waits for it. */
  public <P> Worker onCancel(JobType<P, ?> type, JobType.EndHandler<P> handler) {
    return addHandler(type, TypeRules.newBuilder().setOnCancel(true), handler);
  }

  /** Adds a hook around all runners. The first is the outermost. */
  public Worker around(Hook hook) {
    return set(() -> hooks.add(0, hook));
  }

  /** Leaves it to a framework to call {@link #close} when the JVM exits. */
  Worker withoutShutdownHook() {
    return set(() -> hasShutdownHook = false);
  }

  /** The error of the last poll, if that has failed. It is meant for health checks. */
  public Optional<LtsException> failure() {
    return Optional.ofNullable(session).map(running -> running.failure);
  }

  /** Number of jobs at a time. Default 8. */
  public Worker slots(int count) {
    if (count < 1) throw new IllegalArgumentException("slots is " + count + "; give at least 1");
    return set(() -> slots = count);
  }

  /** Time after which the jobs of a dead or cut-off worker run again. Default 60 s. */
  public Worker lease(Duration length) {
    if (length.toSeconds() < 5 || length.compareTo(Duration.ofHours(12)) > 0)
      throw new IllegalArgumentException("lease is " + length + "; give 5 seconds to 12 hours");
    return set(() -> poll.setLease(length.toMillis()));
  }

  /** Time that running jobs get at a shutdown, before they are interrupted. Default 10 s. */
  public Worker grace(Duration length) {
    return set(() -> graceMs = Limits.millis("grace", length));
  }

  /**
   * Time after which a runner that ignores its interrupt loses its slot, and a step that ignores its timeout fails the run.
   * Default: their time limit, but at least 60 s.
   */
  public Worker stopWait(Duration length) {
    return set(() -> stopWaitMs = Limits.millis("stopWait", length));
  }

  /** Takes shards too. All runners must then honour {@link JobContext#shardIndex}. */
  public Worker shards() {
    return set(() -> poll.setShards(true));
  }

  /** Name that no other worker of the group has. Default: host, process id and a random part. */
  public Worker nodeId(String nodeId) {
    return set(() -> poll.setNodeId(nodeId));
  }

  /** Tags for the placement of jobs. */
  public Worker tags(String... tags) {
    return set(() -> poll.addAllTags(List.of(tags)));
  }

  /** Works in the background until {@link #close} or the exit of the JVM. Refused polls are logged and repeated. */
  public synchronized Worker start() {
    if (runners.isEmpty()) throw new IllegalStateException("the worker has no runner");
    set(() -> {
      announced.forEach(this::announce);
      poll.addAllTypes(runners.keySet());
    });
    for (var each : hooks)
      runners.replaceAll((type, next) -> job -> each.around(job, same -> Outcomes.awaited(next.run(same), same)));
    var hook = new Thread(() -> {
      Log.isExiting = true;
      close();
    }, "lts-shutdown");
    if (hasShutdownHook) Runtime.getRuntime().addShutdownHook(hook);
    session = new Session(client, new Session.Settings(poll.build(), Map.copyOf(runners), slots, graceMs, stopWaitMs));
    client.workers.add(this);
    session.ended.thenRun(() -> {
      client.workers.remove(this);
      if (hasShutdownHook && !Log.isExiting) Runtime.getRuntime().removeShutdownHook(hook);
    });
    session.start();
    Log.write(Level.INFO, "worker %s runs %s of group %s in %d slots, through %s"
        .formatted(poll.getNodeId(), runners.keySet(), poll.getNodeGroup(), slots, client.gateways.addresses));
    return this;
  }

  /** Works until {@link #close}, an interrupt, SIGTERM or SIGINT. If a poll is refused, it closes and throws that. */
  public void run() {
    start();
    try {
      if (CompletableFuture.anyOf(session.refusal, session.ended).get() instanceof LtsException refusal) throw refusal;
    } catch (InterruptedException stop) {
      Thread.currentThread().interrupt();
    } catch (ExecutionException error) {
      throw new IllegalStateException(error);
    } finally {
      close();
    }
  }

  /**
   * Takes no more jobs, interrupts the runners after the grace time, and waits until their results are stored: at most
   * 10 s after the grace time. Within a runner it does not wait.
   */
  @Override
  public void close() {
    var ended = stop();
    if (JobContext.current().isEmpty()) ended.join();
  }

  Worker add(TypeRules rules, Runner runner) {
    var name = rules.getType();
    if (runners.containsKey(name)) throw new IllegalArgumentException("the type " + name + " has a runner already");
    return set(() -> {
      runners.put(name, runner);
      poll.addTypeRules(rules);
    });
  }

  /** Registers the runner of the handler that these rules announce for their type. */
  Worker addHandler(TypeRules rules, Runner runner) {
    var name = JobType.nameOf(rules.getType()) + (rules.getOnCancel() ? ".cancelled" : ".failed");
    add(TypeRules.newBuilder().setType(name).build(), runner);
    return set(() -> announced.add(rules));
  }

  @SuppressWarnings("unchecked")
  private <P> Worker addHandler(JobType<P, ?> type, TypeRules.Builder rules, JobType.EndHandler<P> handler) {
    requireOwnGroup(type);
    return addHandler(rules.setType(type.rules().getType()).build(), job -> {
      handler.run((P) job.argument(type.payloadClass, type.removed), new EndedRun(job), job);
      return null;
    });
  }

  private void announce(TypeRules handler) {
    var name = handler.getType();
    poll.getTypeRulesBuilderList().stream().filter(rules -> rules.getType().equals(name)).findFirst()
        .orElseThrow(() -> new IllegalStateException("the worker has a handler of the type " + name + ", but not its runner"))
        .mergeFrom(handler);
  }

  private void requireOwnGroup(JobType<?, ?> type) {
    var name = type.template.fields().getType();
    var group = client.namespace.full(type.template.fields().getNodeGroup());
    if (!group.isEmpty() && !group.equals(poll.getNodeGroup()))
      throw new IllegalArgumentException("the type " + name + " is of group " + group + ", but the worker of " + poll.getNodeGroup());
  }

  @SuppressWarnings("unchecked")
  private static <P> Runner runnerOf(JobType<P, ?> type, JobType.Handler<P, ?> handler) {
    return job -> {
      job.resultType = type.template.resultType;
      return handler.run((P) job.argument(type.payloadClass, type.removed), job);
    };
  }

  /** Returns a runner whose code may call steps, and lets this worker take such runs. */
  Runner durable(Runner code) {
    set(() -> poll.setJournalChunks(true));
    return DurableAttempt.runnerOf(code);
  }

  synchronized boolean isOpen() {
    return !isClosed;
  }

  String nodeId() {
    return poll.getNodeId();
  }

  /** Begins the shutdown, and returns its end. */
  synchronized CompletableFuture<Void> stop() {
    isClosed = true;
    if (session == null) return CompletableFuture.completedFuture(null);
    session.stop();
    return session.ended;
  }

  private synchronized Worker set(Runnable change) {
    if (session != null || isClosed) throw new IllegalStateException("the worker has been started or closed");
    change.run();
    return this;
  }

  private static String hostName() {
    try {
      return InetAddress.getLocalHost().getHostName();
    } catch (UnknownHostException error) {
      return System.getenv().getOrDefault("HOSTNAME", "java");
    }
  }
}
