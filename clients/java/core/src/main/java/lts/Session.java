package lts;

import java.lang.System.Logger.Level;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;
import lts.HeldAttempt.Stop;
import lts.proto.*;

/**
 * A running worker. Polls, results, extensions and logs each have a thread with one call in flight, so that none waits
 * for another. A fifth thread stops runners in time, and ends the session. A worker that ends more jobs than it has slots
 * during one call of results makes a second call beside it, so that it and the JobTracker work at the same time.
 *
 * <p>An attempt has its slot until its end is answered. A call that may bring tasks reserves their slots first.
 * An attempt that waits for parts has a thread, but no slot. Short tasks that come ahead take the slots of ended runners.
 */
final class Session {
  record Settings(TakeTasksRequest poll, Map<String, Runner> runners, int slots, long graceMs, long stopWaitMs) {}

  private interface Step {
    void run() throws InterruptedException;
  }

  /** A shutdown waits for the open poll, because the tasks of a dropped reply would be lost until their leases end. */
  private static final long POLL_WAIT_MS = 2_000;
  private static final long POLL_TIMEOUT_MS = 30_000;
  /** Longest time for which a result lets its log lines go first. */
  private static final long LOG_WAIT_MS = 2_000;
  /** Time after the grace time in which runners stop and results are delivered. */
  private static final long LEAVE_MS = 10_000;
  /** Time after a start in which results wait for those of the other new attempts, so that short jobs share a call. */
  private static final long GATHER_MS = 3;
  private static final long TICK_MS = 100;
  /** For each such time that an attempt has waited to begin, the JVM gets one more of its {@link Carriers} until that attempt ends. */
  private static final long CARRIER_WAIT_MS = 500;
  /** Time that a goodbye may take, and so delay the stop. */
  private static final long GOODBYE_MS = 500;
  /** Runs that may wait for parts, each on its thread, before the worker takes no more of their types. */
  private static final int MAX_WAITING_RUNS = 16;

  /** The first refusal of a poll. */
  final CompletableFuture<LtsException> refusal = new CompletableFuture<>();
  final CompletableFuture<Void> ended = new CompletableFuture<>();
  /** The error of the last poll, or null if a call for tasks has succeeded since. */
  volatile LtsException failure;

  private final Client client;
  private final Settings settings;
  private final long leaseMs;
  private final Exchange exchange;
  private final RunLogs logs;
  /** A runner's thread may start the next one, which must inherit nothing from it. */
  private final ThreadFactory runnerThreads = Thread.ofVirtual().name("lts-runner").inheritInheritableThreadLocals(false).factory();
  private final ClassLoader classLoader = Thread.currentThread().getContextClassLoader();
  private final List<Thread> loops = new ArrayList<>();
  private final Set<HeldAttempt> held = new LinkedHashSet<>();
  /**
   * The held attempts, for use without the lock. A virtual thread can keep that lock while computing runners occupy all its carriers,
   * and leases must not wait for it.
   */
  private final Set<HeldAttempt> leased = ConcurrentHashMap.newKeySet();
  /** The held attempts that have not ended. */
  private final Set<HeldAttempt> active = new LinkedHashSet<>();
  /** Tasks that wait for a slot, the oldest first. They are not held yet. */
  private final ArrayDeque<HeldAttempt> ahead = new ArrayDeque<>();
  /** The held attempts whose ends are in open calls. */
  private final Set<HeldAttempt> sending = new HashSet<>();
  private int reserved;
  /** Only the thread that stops runners uses it. */
  private int addedCarriers;
  /** The attempts of the last reply, and their start. */
  private List<HeldAttempt> newest = List.of();
  private long newestAt;
  private volatile long stoppedAt = -1;

  Session(Client client, Settings settings) {
    this.client = client;
    this.settings = settings;
    leaseMs = settings.poll().getLease();
    exchange = new Exchange(client.gateways, settings.poll().getNodeGroup(), settings.poll().getNodeId());
    logs = new RunLogs(exchange);
  }

  void start() {
    addLoop("polls", this::poll);
    addLoop("results", () -> deliver(false));
    addLoop("more-results", () -> deliver(true));
    addLoop("extensions", this::extend);
    addLoop("logs", () -> {
      logs.send();
      wake();
    });
    addLoop("checks", this::supervise);
    loops.forEach(Thread::start);
  }

  synchronized void stop() {
    if (isStopping()) return;
    stoppedAt = Time.now();
    wake();
    sayGoodbye(false);
  }

  private void poll() throws InterruptedException {
    int count;
    synchronized (this) {
      while ((count = reserve(0)) == 0) wait();
    }
    try {
      exchange(List.of(), count, false, POLL_WAIT_MS, POLL_TIMEOUT_MS);
    } catch (LtsException error) {
      failure = error;
      if (Protocol.endsPolling(error)) refusal.complete(error);
      throw error;
    }
  }

  /** Sends the ends that have gathered, and takes tasks for their slots. */
  private void deliver(boolean isSecond) throws InterruptedException {
    List<HeldAttempt> ends;
    int count;
    boolean wantsAhead;
    synchronized (this) {
      ends = awaitEnds(isSecond);
      sending.addAll(ends);
      // Each lost reply would cost further tasks their leases, so a repeated call takes none.
      var isFirstTry = ends.stream().allMatch(attempt -> attempt.tries == 0);
      wantsAhead = isFirstTry && reserved == 0 && !isStopping();
      count = isFirstTry ? reserve(ends.size()) : 0;
      ends.forEach(attempt -> attempt.tries++);
    }
    var answers = exchange(ends, count, wantsAhead, 0, Math.min(leaseMs, POLL_TIMEOUT_MS));
    for (int at = 0; at < ends.size(); at++) {
      var answer = answers.get(at);
      var attempt = ends.get(at);
      if (answer.hasError() && !answer.getError().getRetryable())
        Log.write(Level.ERROR, "the result of " + attempt + " is refused: " + answer.getError().getMessage());
      else if (answer.getWasOver() && attempt.tries == 1 && attempt.stopReason() == null)
        Log.write(Level.WARNING, "the result of " + attempt + " came after its lease, so the job may run again");
    }
    Exchange.requireAnswered(answers);
  }

  private List<HeldAttempt> awaitEnds(boolean isSecond) throws InterruptedException {
    while (true) {
      advanceAhead(false);
      var mayCall = sending.isEmpty() ? !isSecond : fillsSecondCall();
      var isGathering = mayCall && isGathering();
      var ends = mayCall && !isGathering ? nextEnds() : List.<HeldAttempt>of();
      if (!ends.isEmpty()) return ends;
      wait(isGathering ? 1 : ahead.isEmpty() ? 0 : Math.max(1, ahead.getFirst().beginBy - Time.now()));
    }
  }

  private boolean fillsSecondCall() {
    return reserved == 0 && held.size() - active.size() - sending.size() >= settings.slots()
        && sending.stream().allMatch(attempt -> attempt.tries == 1);
  }

  private boolean isGathering() {
    return Time.now() - newestAt < GATHER_MS && newest.stream().anyMatch(attempt -> attempt.end() == null);
  }

  private List<HeldAttempt> nextEnds() {
    var ready = held.stream()
        .filter(attempt -> attempt.end() != null && !sending.contains(attempt))
        .filter(attempt -> !logs.has(attempt) || Time.now() - attempt.endedAt > LOG_WAIT_MS)
        .sorted(Comparator.comparingInt(attempt -> attempt.tries))
        .limit(Limits.BATCH_ITEMS)
        .toList();
    int bytes = 0;
    for (int at = 0; at < ready.size(); at++) {
      bytes += ready.get(at).end().getSerializedSize();
      // Repeated batches get smaller, because a proxy may have refused the size.
      if (at > 0 && bytes > Limits.BATCH_BYTES >> Math.min(ready.get(at).tries, 5)) return ready.subList(0, at);
    }
    return ready;
  }

  private int reserve(int freed) {
    int free = settings.slots() - held.size() + waiting().size() - ahead.size() - reserved + freed;
    int count = free <= 0 || isStopping() || wantedTypes().isEmpty() ? 0 : Math.min(Limits.BATCH_ITEMS, free);
    reserved += count;
    return count;
  }

  private List<HeldAttempt> waiting() {
    return active.stream().filter(HeldAttempt::isWaiting).toList();
  }

  /** Leaves out the types of which enough runs wait. A type that one of them waits for is always wanted. */
  private synchronized List<String> wantedTypes() {
    var waiting = waiting();
    var all = settings.poll().getTypesList();
    if (waiting.size() < Math.max(settings.slots(), MAX_WAITING_RUNS)) return all;
    var unwanted = new HashSet<>(waiting.stream().map(HeldAttempt::type).toList());
    waiting.stream().flatMap(HeldAttempt::awaitedTypes).forEach(unwanted::remove);
    return all.stream().filter(type -> !unwanted.contains(type)).toList();
  }

  /** A poll may declare only the types that it asks for. */
  private TakeTasksRequest.Builder pollFor(List<String> types) {
    var poll = settings.poll().toBuilder();
    if (types.size() == poll.getTypesCount()) return poll;
    var rules = settings.poll().getTypeRulesList().stream().filter(each -> types.contains(each.getType())).toList();
    return poll.clearTypes().addAllTypes(types).clearTypeRules().addAllTypeRules(rules);
  }

  /** Frees the slot of an attempt, and tells the tracker at once: under a limit of the group, its parts need its place. */
  private void onWait(HeldAttempt attempt) {
    wake();
    if (attempt.hasWaited) return;
    attempt.hasWaited = true;
    try {
      exchange.call(ExchangeTasksRequest.newBuilder().addExtends(attempt.name()), POLL_WAIT_MS);
    } catch (LtsException error) {
      Log.write(Level.DEBUG, "the next extension will report the wait of " + attempt + ": " + error.getMessage());
    } catch (InterruptedException stop) {
      Thread.currentThread().interrupt();
    }
  }

  /** Returns the answers to the ends, and frees the {@code count} reserved slots. */
  private List<ExchangeAnswer> exchange(List<HeldAttempt> ends, int count, boolean wantsAhead, long longestWaitMs, long timeoutMs)
      throws InterruptedException {
    try {
      var request = ExchangeTasksRequest.newBuilder().addAllEnds(ends.stream().map(HeldAttempt::end).toList());
      var types = wantedTypes();
      // The other types may soon be wanted again.
      long waitMs = types.size() < settings.poll().getTypesCount() ? longestWaitMs / 10 : longestWaitMs;
      if ((count > 0 || wantsAhead) && !types.isEmpty()) request.setPoll(pollFor(types).setMaxTasks(count).setWait(waitMs));
      else if (ends.isEmpty()) return List.of();
      if (wantsAhead && request.hasPoll()) request.getPollBuilder().setHeld(Math.min(aheadCount(), Limits.BATCH_ITEMS));
      long dueAt = Time.now() + waitMs;
      var reply = exchange.call(request, timeoutMs);
      failure = null;
      // A late reply may have spent its leases on the way.
      long leasedAt = Time.now() > dueAt ? dueAt - waitMs : Time.now();
      synchronized (this) {
        for (int at = 0; at < ends.size(); at++) ends.get(at).isReleased = !reply.getEnds(at).getError().getRetryable();
        held.removeIf(attempt -> attempt.isReleased);
        leased.removeIf(attempt -> attempt.isReleased);
        newest = reply.getTasksList().stream().map(task -> new HeldAttempt(task, leasedAt)).toList();
        for (var attempt : newest)
          if (attempt.task.getBeginWithin() > 0) ahead.add(attempt);
          else activate(attempt);
        if (reply.getRecall()) advanceAhead(true);
        newestAt = Time.now();
      }
      return reply.getEndsList();
    } finally {
      synchronized (this) {
        reserved -= count;
        ends.forEach(sending::remove);
        wake();
      }
    }
  }

  /** Begins waiting tasks in the slots that no open call has reserved, and returns those that must go back. */
  private void advanceAhead(boolean isRecalled) {
    while (!ahead.isEmpty()) {
      if (isRecalled || isStopping() || Time.now() >= ahead.getFirst().beginBy) {
        ahead.getFirst().stop(Stop.RETURNED);
        hold(ahead.remove());
      } else if (active.size() - waiting().size() + reserved < settings.slots()) {
        activate(ahead.remove());
      } else {
        return;
      }
    }
  }

  private void hold(HeldAttempt attempt) {
    held.add(attempt);
    leased.add(attempt);
  }

  private void activate(HeldAttempt attempt) {
    hold(attempt);
    active.add(attempt);
    startRunner(attempt);
  }

  /** An attempt whose lease is in doubt waits for its first extension. */
  private void startRunner(HeldAttempt attempt) {
    if (attempt.isStarted) return;
    if (isStopping()) attempt.stop(Stop.SHUTDOWN);
    if (attempt.end() != null || Time.now() - attempt.renewedAt > leaseMs / 3) return;
    var job = new JobContext(attempt, client.codec, client.clock, save -> client.call(JobServiceGrpc.getSaveCheckpointMethod(), save),
        line -> logs.add(attempt, line));
    job.newBatches = () -> new Batches(client, attempt, job::warn, () -> onWait(attempt));
    job.feed.server = values -> client.call(JobServiceGrpc.getEmitMethod(), values);
    job.newJournal = () -> new Journal(client, attempt, settings.poll().getNodeId());
    job.keyRests = rest -> client.call(JobServiceGrpc.getRestKeyMethod(), rest);
    var thread = runnerThreads.newThread(() -> {
      if (!attempt.claim()) return;
      try {
        attempt.run(settings.runners().get(attempt.type()), job);
      } finally {
        onReturn(attempt);
      }
    });
    thread.setContextClassLoader(classLoader);
    attempt.startedAt = Time.now();
    thread.start();
    attempt.isStarted = true;
  }

  private void setAddedCarriers(long wanted) {
    int count = (int) Math.min(wanted, settings.slots());
    if (count != addedCarriers) Carriers.add(count - addedCarriers);
    addedCarriers = count;
  }

  private synchronized void onReturn(HeldAttempt attempt) {
    active.remove(attempt);
    wake();
  }

  /** Extends all leases, also of attempts whose result is on its way. */
  private void extend() throws InterruptedException {
    Thread.sleep(Math.min(leaseMs / 10, 1_000));
    var answers = new ArrayList<ExchangeAnswer>();
    for (var rest = attempts().iterator(); rest.hasNext(); ) {
      var batch = new ArrayList<HeldAttempt>();
      var request = ExchangeTasksRequest.newBuilder();
      for (int bytes = 0; rest.hasNext() && bytes < Limits.BATCH_BYTES && batch.size() < Limits.BATCH_ITEMS; ) {
        var attempt = rest.next();
        batch.add(attempt);
        request.addExtends(attempt.extension.toBuilder().setWaiting(attempt.hasWaited));
        bytes += attempt.extension.getSerializedSize();
      }
      long sentAt = Time.now();
      var reply = callExtensions(request, sentAt);
      for (int at = 0; at < batch.size(); at++) obey(batch.get(at), reply.getExtends(at), sentAt);
      answers.addAll(reply.getExtendsList());
    }
    Exchange.requireAnswered(answers);
  }

  /** The only JobTracker grants a whole lease when it is back, so its absence renews the leases of the runners. */
  private ExchangeTasksResponse callExtensions(ExchangeTasksRequest.Builder request, long sentAt) throws InterruptedException {
    try {
      return exchange.call(request, Math.min(leaseMs / 3, 10_000));
    } catch (LtsException error) {
      if (client.gateways.isLoneServerDown(error))
        attempts().stream().filter(attempt -> attempt.isStarted).forEach(attempt -> attempt.renewedAt = sentAt);
      throw error;
    }
  }

  private static void obey(HeldAttempt attempt, ExchangeAnswer answer, long sentAt) {
    if (answer.getError().getRetryable()) return;
    switch (answer.hasError() ? StopReason.STOP_REASON_OVER : answer.getStop()) {
      case STOP_REASON_UNSPECIFIED -> attempt.renewedAt = sentAt;
      case STOP_REASON_CANCELLED -> attempt.stop(Stop.CANCELLED);
      case STOP_REASON_TIMEOUT -> attempt.stop(Stop.TIMEOUT);
      default -> attempt.stop(Stop.LEASE_LOST);
    }
  }

  private void supervise() throws InterruptedException {
    Thread.sleep(TICK_MS);
    long pastGrace = isStopping() ? Time.now() - stoppedAt - settings.graceMs() : -1;
    for (var attempt : attempts()) {
      // The last tenth of the lease is the runner's time to stop.
      if (attempt.isStarted && Time.now() - attempt.renewedAt > leaseMs - leaseMs / 10) attempt.stop(Stop.LEASE_LOST);
      // A stopping worker takes no parts, so a run that waits for them moves at once, unless it may not run again.
      var canMove = attempt.isWaiting() && attempt.task.getJob().getOnWorkerLoss() != OnWorkerLoss.ON_WORKER_LOSS_FAIL;
      if (pastGrace >= 0 || isStopping() && canMove) attempt.stop(Stop.SHUTDOWN);
      logs.release(attempt);
      attempt.abandonAfter(settings.stopWaitMs());
      attempt.failForLateStep(settings.stopWaitMs());
    }
    setAddedCarriers(attempts().stream().mapToLong(attempt -> attempt.carrierWaitMs() / CARRIER_WAIT_MS).sum());
    synchronized (this) {
      active.forEach(this::startRunner);
      // Some attempts end without their runner.
      active.removeIf(attempt -> attempt.end() != null);
      wake();
    }
    if (pastGrace > LEAVE_MS || isStopping() && isIdle()) leave();
  }

  private void leave() {
    for (var attempt : attempts()) {
      var what = attempt.end() == null ? " ignores its interrupt" : " could not deliver its result";
      Log.write(Level.ERROR, attempt + what + "; it is lost when its lease ends");
    }
    setAddedCarriers(0);
    sayGoodbye(true).join();
    Log.write(Level.INFO, "worker " + settings.poll().getNodeId() + " has stopped");
    ended.complete(null);
    loops.forEach(Thread::interrupt);
  }

  /** Tries once, and ignores errors: without a goodbye, the worker is only listed longer. */
  private CompletableFuture<?> sayGoodbye(boolean isGone) {
    var poll = settings.poll();
    var request = LeaveGroupRequest.newBuilder().setNodeGroup(poll.getNodeGroup()).setNodeId(poll.getNodeId());
    request.setProcessId(poll.getProcessId()).setGone(isGone);
    // The supplier of the token is the application's code, which must neither block nor fail the caller of stop().
    Runnable goodbye = () -> {
      try {
        client.gateways.call(TaskServiceGrpc.getLeaveGroupMethod(), request.build(), GOODBYE_MS);
      } catch (InterruptedException stop) {
        Thread.currentThread().interrupt();
      }
    };
    return CompletableFuture.runAsync(goodbye, work -> thread("goodbye", true, work).start())
        .completeOnTimeout(null, GOODBYE_MS, TimeUnit.MILLISECONDS)
        .exceptionally(ignored -> null);
  }

  private void addLoop(String name, Step step) {
    loops.add(thread(name, false, () -> {
      Throwable last = null;
      for (int failures = 0; !ended.isDone(); ) {
        try {
          if (failures % 30 == 1) Log.write(Level.WARNING, name + " fail and are repeated: " + last);
          if (failures > 0) Thread.sleep(Math.min(Time.backoff(failures), leaseMs / 20));
          step.run();
          failures = 0;
        } catch (Throwable error) {
          // Even an OutOfMemoryError may be the passing fault of one runner.
          last = error;
          failures++;
        }
      }
    }));
  }

  static Thread thread(String name, boolean isDaemon, Runnable work) {
    var thread = new Thread(work, "lts-" + name);
    thread.setDaemon(isDaemon);
    return thread;
  }

  private boolean isStopping() {
    return stoppedAt >= 0;
  }

  private synchronized boolean isIdle() {
    return held.isEmpty() && ahead.isEmpty() && reserved == 0 && logs.isEmpty();
  }

  private List<HeldAttempt> attempts() {
    return List.copyOf(leased);
  }

  private synchronized int aheadCount() {
    return ahead.size();
  }

  private synchronized void wake() {
    advanceAhead(false);
    notifyAll();
  }
}
