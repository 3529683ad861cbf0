package lts;

import com.google.gson.JsonPrimitive;
import java.lang.System.Logger.Level;
import java.lang.reflect.Type;
import java.nio.charset.StandardCharsets;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.util.Collection;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CancellationException;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Stream;
import lts.proto.*;
import org.jspecify.annotations.Nullable;

/** One attempt of a job, as its runner gets it. Any thread may use it. */
public final class JobContext {
  /** The period whose data a run processes. {@code until} is exclusive. */
  public record Period(Instant from, Instant until, LocalDate date) {}

  /** The work of a durable step. {@code key} is its idempotency key, which is the same in all tries. */
  @FunctionalInterface
  public interface StepWork<T extends @Nullable Object> {
    T run(String key) throws Exception;
  }

  /** The work of a durable step without a result. */
  @FunctionalInterface
  public interface VoidStepWork {
    void run(String key) throws Exception;
  }

  static final ThreadLocal<JobContext> CURRENT = new ThreadLocal<>();
  /** The content type of an item of forEach that is a string. */
  private static final String STRING_ITEM = "text/plain; item=string";

  /** Whether the runner has returned, and that is a success also after an interrupt. */
  boolean isDone;
  /** Whether the runner has returned a plain result. */
  boolean hasReturned;
  /** Whether {@link #markDone} was called. */
  volatile boolean isMarkedDone;
  /** The error with which {@link #argument} has refused the payload, or null. */
  volatile RuntimeException payloadError;
  /** The declared result, for the {@link Codec}. Unless it is Object, a result that cannot be written fails the run. */
  volatile Type resultType = Object.class;
  /** Null in a {@link TestJob}. */
  volatile Supplier<Batches> newBatches;
  volatile Supplier<Journal> newJournal;
  volatile Consumer<RestKeyRequest> keyRests = request -> {};
  /** Null unless the runner is durable. */
  volatile DurableAttempt durable;

  final HeldAttempt attempt;
  final Checkpoints checkpoints;
  final FeedWriter feed;
  private final Codec codec;
  private final Clock clock;
  private final Consumer<LogLine> logs;
  private Batches batches;

  JobContext(HeldAttempt attempt, Codec codec, Clock clock, Consumer<SaveCheckpointRequest> store, Consumer<LogLine> logs) {
    this.attempt = attempt;
    this.codec = codec;
    this.clock = clock;
    this.logs = logs;
    checkpoints = new Checkpoints(attempt, store);
    feed = new FeedWriter(attempt);
  }

  /** The attempt whose runner has this thread. */
  public static Optional<JobContext> current() {
    return Optional.ofNullable(CURRENT.get());
  }

  /** All fields of the contract: ids, attempt, fencing token, signals, and the job. */
  public Task task() {
    return attempt.task;
  }

  /** The id of the run, which is the same in all its attempts. */
  public String runId() {
    return task().getInstanceId();
  }

  /** The name of the job's type. */
  public String type() {
    return attempt.type();
  }

  /** The {@link NewJob#key key} of the job, or the empty text. */
  public String key() {
    return task().getJob().getLimitKey();
  }

  /** The task id of the job, or the name of a step or part. */
  public String taskId() {
    return task().getJob().getTaskId();
  }

  /** Number of this attempt, from 1. Sleeps and deployments raise it too, so use {@link #retriesUsed} to count failures. */
  public int attempt() {
    return task().getAttempt();
  }

  public int retriesUsed() {
    return task().getRetryTimes();
  }

  /** 0 means that an exception now fails the run. */
  public int retriesLeft() {
    return Math.max(0, task().getJob().getMaxRetryTimes() - retriesUsed());
  }

  /** The time of day. It follows a {@link TestServer}, so use it for deadlines. */
  public Instant now() {
    return clock.instant();
  }

  /** The value of a signal, if the run had got it when this attempt began. A new signal ends a {@link Sleep}. */
  public Optional<String> signal(String name) {
    return Optional.ofNullable(task().getRunState().getSignalsMap().get(name));
  }

  public <T> Optional<T> signal(String name, Class<T> type) {
    return signal(name).map(text -> mapper().<T>readResult(text, type, "the signal " + name));
  }

  /** What an earlier step has returned, if that has run. For a list, give the class of an array. */
  public <T> Optional<T> input(String step, Class<T> type) {
    return input(step).map(text -> mapper().readResult(text, type, "the result of step " + step));
  }

  /** The result or error of an earlier step, if that has run. Throws {@link DoNotRetry} for a truncated result. */
  public Optional<String> input(String step) {
    var text = task().getJob().getInputsMap().get(step);
    if (text != null && Limits.isTruncatedResult(text))
      throw new DoNotRetry("the result of step " + step + " was truncated; store large data elsewhere");
    return Optional.ofNullable(text);
  }

  public byte[] payload() {
    return task().getJob().getPayload().toByteArray();
  }

  /** The payload as UTF-8. */
  public String text() {
    return task().getJob().getPayload().toStringUtf8();
  }

  /** The payload as the client's mapper reads it, or null if it is empty. */
  public <T> @Nullable T json(Class<T> type) {
    return mapper().read(text(), type);
  }

  /**
   * The payload as the argument of a typed runner, which may drop the {@link JobType#removed removed} members. A String also takes a
   * text that is no JSON string. Call it before any work: if its error ends the attempt, the job goes to other workers.
   */
  @Nullable Object argument(Type type, Collection<String> removed) {
    if (type == Void.class) return null;
    var text = text();
    if (type == String.class && !Payloads.isQuoted(task().getJob())) return text;
    try {
      Payloads.check(mapper(), text, type, task().getJob().getWholePayload(), removed);
      return mapper().read(text, type);
    } catch (RuntimeException error) {
      payloadError = error;
      return itemAsText(type).orElseThrow(() -> error);
    }
  }

  /** A step gets a string item or result without its quotes, which a mapper needs for a UUID, a date or an enum. */
  private Optional<Object> itemAsText(Type type) {
    if (!isBareText()) return Optional.empty();
    try {
      return Optional.ofNullable(mapper().read(new JsonPrimitive(text()).toString(), type));
    } catch (RuntimeException noSuchText) {
      return Optional.empty();
    }
  }

  /** Whether the payload is a string from an earlier step. A mapper would pass any other JSON to a constructor that takes a String. */
  private boolean isBareText() {
    var job = task().getJob();
    if (job.getContentType().equals(STRING_ITEM)) return true;
    var text = text();
    var isStructure = text.stripLeading().startsWith("{") || text.stripLeading().startsWith("[");
    return job.getInputsMap().containsValue(text) && !isStructure && !Limits.isTruncatedResult(text);
  }

  public Map<String, String> params() {
    return task().getJob().getExtParamsMap();
  }

  /** Those of the W3C headers traceparent, tracestate and baggage that the job has, for a propagator or for your own calls. */
  public Map<String, String> traceHeaders() {
    var job = task().getJob();
    var headers = new HashMap<>(
        Map.of("traceparent", job.getTraceParent(), "tracestate", job.getTraceState(), "baggage", job.getBaggage()));
    headers.values().removeIf(String::isEmpty);
    return Map.copyOf(headers);
  }

  public Instant scheduledTime() {
    return Instant.ofEpochMilli(task().getScheduledTime());
  }

  /** A job without shards is number 0 of 1. */
  private Shard shard() {
    return task().getJob().hasShard() ? task().getJob().getShard() : Shard.newBuilder().setCount(1).build();
  }

  /** Number of this shard, from 0. */
  public int shardIndex() {
    return shard().getIndex();
  }

  /** Number of all shards, or 1 for a job without shards. */
  public int shardCount() {
    return shard().getCount();
  }

  public String shardParameter() {
    return shard().getParameter();
  }

  /**
   * Runs one other job, waits without a slot, and returns its result. It is {@link #runParts(String, Iterable)} with one part, under
   * the name of that part. Throws {@link PartFailedException}.
   */
  public <R extends @Nullable Object> R runPart(JobPart<R> part) {
    var ends = runParts(part.name(), List.of(part)).results().limit(2).toList();
    if (ends.size() != 1) throw new DoNotRetry("part " + part.name() + " has the name of a batch; give it another name");
    if (!ends.getFirst().succeeded()) throw new PartFailedException(ends.getFirst());
    return ends.getFirst().result();
  }

  /**
   * Runs parts in parallel, and waits without a slot until all have ended. After a crash or a deployment the runner starts from the
   * top, and a part whose name is known does not run again. Throws a CancellationException if the attempt must stop.
   *
   * @param name the name of this batch within the run
   * @param parts is read while the first parts already run
   */
  public <R extends @Nullable Object> EndedParts<R> runParts(String name, Iterable<? extends JobPart<? extends R>> parts) {
    return runBatch(name, parts.iterator(), sizeOf(parts), 0);
  }

  /** As {@link #runParts(String, Iterable)}, with at most {@code maxParallel} parts that have begun and not ended. */
  public <R extends @Nullable Object> EndedParts<R> runParts(String name, Iterable<? extends JobPart<? extends R>> parts, int maxParallel) {
    return runBatch(name, parts.iterator(), sizeOf(parts), checkedParallel(maxParallel));
  }

  public <R extends @Nullable Object> EndedParts<R> runParts(String name, Stream<? extends JobPart<? extends R>> parts) {
    try (parts) {
      return runBatch(name, parts.iterator(), 0, 0);
    }
  }

  public <R extends @Nullable Object> EndedParts<R> runParts(String name, Stream<? extends JobPart<? extends R>> parts, int maxParallel) {
    try (parts) {
      return runBatch(name, parts.iterator(), 0, checkedParallel(maxParallel));
    }
  }

  private static int checkedParallel(int maxParallel) {
    if (maxParallel < 1 || maxParallel > Batches.MAX_PARALLEL)
      throw new IllegalArgumentException("maxParallel is " + maxParallel + "; give 1 to " + Batches.MAX_PARALLEL);
    return maxParallel;
  }

  private <R> EndedParts<R> runBatch(String name, Iterator<? extends JobPart<?>> parts, int size, int maxParallel) {
    if (newBatches == null) throw new IllegalStateException("runParts needs a scheduler; test it with a TestServer or @LtsTest");
    Supplier<EndedParts<R>> run = () -> batches().run(name, parts, size, maxParallel, durable != null);
    return durable == null ? run.get() : durable.runParts(name, run);
  }

  /** Called when the runner has returned. After a stop, its work must not be repeated for the sake of a wait. */
  void awaitEarlierParts() {
    var job = task().getJob();
    var isPlainPart = job.hasParent() && !job.getParent().getStep();
    if (task().getHasParts() && !isPlainPart && newBatches != null && !attempt.mustStop()) batches().awaitEarlierParts();
  }

  private synchronized Batches batches() {
    if (batches == null) batches = newBatches.get();
    return batches;
  }

  private static int sizeOf(Iterable<?> parts) {
    return parts instanceof Collection<?> all ? all.size() : 0;
  }

  /**
   * Runs a step of a {@link Worker#durableRunner durable runner} on this thread, and stores its result as JSON. Each attempt gets the
   * result as it is read from that JSON. After the last try, it throws a {@link StepFailedException}.
   *
   * @param name unique within the run, and the same in each attempt
   */
  public <T> T step(String name, Class<T> type, StepWork<T> work) {
    return step(name, type, StepOptions.NONE, work);
  }

  public <T> T step(String name, Class<T> type, StepOptions options, StepWork<T> work) {
    return durable().step(name, type, options, work);
  }

  /** Runs a step whose result has a generic type. */
  public <T> T step(String name, ResultType<T> type, StepWork<T> work) {
    return step(name, type, StepOptions.NONE, work);
  }

  public <T> T step(String name, ResultType<T> type, StepOptions options, StepWork<T> work) {
    return durable().step(name, type.type, options, work);
  }

  /** Runs a step without a result. */
  public void step(String name, VoidStepWork work) {
    step(name, StepOptions.NONE, work);
  }

  public void step(String name, StepOptions options, VoidStepWork work) {
    step(name, Void.class, options, key -> {
      work.run(key);
      return null;
    });
  }

  /** Sets the options of all later steps. A setting of a step replaces the one given here. */
  public void stepDefaults(StepOptions options) {
    durable().defaults = options;
  }

  /** Lets a durable run sleep without a worker. The time counts from the first attempt that has come here. */
  public void sleep(String name, Duration length) {
    durable().await(name, waitOf(length));
  }

  public void sleep(String name, Instant until) {
    long epochMs = TimeUnit.MILLISECONDS.convert(Duration.between(Instant.EPOCH, until));
    // In the contract, the time 0 means none.
    durable().await(name, epochMs == 0 ? waitOf(Duration.ZERO) : StepWait.newBuilder().setUntil(epochMs));
  }

  /** Lets a durable run wait for one of these signals. Returns nothing at the timeout. Each signal ends only one wait. */
  public Optional<Received> waitFor(String name, Duration timeout, String... signals) {
    return durable().await(name, waitOf(timeout).addAllSignals(sendable(signals)));
  }

  /** Waits for one of these signals without a timeout. */
  public Received waitFor(String name, String... signals) {
    return withoutTimeout(name, StepWait.newBuilder().addAllSignals(sendable(signals)));
  }

  /** Lets a durable run wait for the oldest unread message with one of these names. Returns nothing at the timeout. */
  public Optional<Received> receive(String name, Duration timeout, String... messages) {
    return durable().await(name, waitOf(timeout).addAllMessages(sendable(messages)));
  }

  /** Waits for a message without a timeout. */
  public Received receive(String name, String... messages) {
    return withoutTimeout(name, StepWait.newBuilder().addAllMessages(sendable(messages)));
  }

  private Received withoutTimeout(String name, StepWait.Builder wait) {
    if (wait.getSignalsCount() + wait.getMessagesCount() == 0)
      throw durable().refuse(name + " waits for nothing; give the name of the wait, and then those of its signals or messages");
    return durable().await(name, wait).orElseThrow(
        () -> durable.refuse(name + " has timed out under earlier code, but now has no timeout; give it one, or another name"));
  }

  private static StepWait.Builder waitOf(Duration length) {
    return StepWait.newBuilder().setDuration(Math.max(0, TimeUnit.MILLISECONDS.convert(length)));
  }

  private static List<String> sendable(String... names) {
    return Stream.of(names).map(Journal::sendable).toList();
  }

  private DurableAttempt durable() {
    if (durable != null) return durable;
    if (newJournal == null) throw new IllegalStateException("durable steps need a scheduler; test them with a TestServer or @LtsTest");
    throw new DoNotRetry("steps, sleeps and waits need a durable runner; use worker.durableRunner, or @LtsRunner(durable = true)");
  }

  /** The try of a durable step that runs on this thread. */
  private Optional<StepTry> currentTry() {
    return Optional.ofNullable(durable).map(DurableAttempt::currentTry);
  }

  public Optional<Period> period() {
    if (!task().getJob().hasDataPeriod()) return Optional.empty();
    var period = task().getJob().getDataPeriod();
    var from = Instant.ofEpochMilli(period.getFrom());
    return Optional.of(new Period(from, Instant.ofEpochMilli(period.getUntil()), LocalDate.parse(period.getDate())));
  }

  /** The last value that this or an earlier attempt has saved, and that no rollback has dropped. */
  public <T> Optional<T> checkpoint(Class<T> type) {
    // A saved number would not be found again in a collection whose types are unknown.
    if (type.getTypeParameters().length > 0)
      throw new DoNotRetry(type.getSimpleName() + ".class lacks the types of its content; give a record or an array");
    return Optional.ofNullable(mapper().read(checkpoints.latest(), type));
  }

  /**
   * Saves up to 64 KiB of JSON for later attempts. It waits out an outage for as long as the attempt has its lease. Inside a
   * transaction of Spring, the value is stored after the commit, and dropped by a rollback.
   */
  public void save(Object value) {
    checkpoints.save(written(value));
  }

  /** Saves at once, also inside a transaction. It is for work that no rollback undoes, such as a sent mail. */
  public void saveNow(Object value) {
    checkpoints.saveNow(written(value));
  }

  /**
   * Says that the work is complete: a return is then a success, also after an interrupt. Inside a durable
   * step, it applies only to that step.
   */
  public void markDone() {
    currentTry().ifPresentOrElse(step -> step.isMarkedDone = true, () -> isMarkedDone = true);
  }

  private String written(Object value) {
    if (durable != null) throw durable.refuse("a durable runner cannot save a checkpoint; return the value from a step");
    try {
      var text = mapper().write(value, "checkpoint");
      if (text.getBytes(StandardCharsets.UTF_8).length > 65_536) throw new DoNotRetry("the checkpoint has more than 64 KiB");
      return text;
    } catch (IllegalArgumentException error) {
      // A retry would repeat the work before the save, and fail in the same way.
      throw new DoNotRetry(error.getMessage());
    }
  }

  /**
   * Adds a value to the run's feed as JSON, which clients read with {@link Run#feed(String)}. All values are stored before the result
   * of their step or run. It waits only while 1 MiB is unsent. A value may have 64 KiB, and an attempt 16 MiB. A durable runner emits
   * only on the thread of a step. A refused value throws {@link DoNotRetry}.
   */
  public void emit(Object value) {
    emitter().accept(value);
  }

  /** Returns {@link #emit} for the callbacks of other threads. In a durable runner, call it inside the step. */
  public Consumer<Object> emitter() {
    var step = currentTry().orElse(null);
    if (durable != null && step == null)
      throw durable.refuse("a durable runner emits only inside a step; for another thread, call job.emitter() in the step");
    return value -> {
      if (step != null && step.hasEnded())
        throw new IllegalStateException("cannot emit: step " + step.name + " has ended; wait for the thread that emits");
      feed.add(emittedJson(value), step);
    };
  }

  private String emittedJson(Object value) {
    try {
      return ValidText.mended(mapper().write(value, "the emitted value"));
    } catch (IllegalArgumentException error) {
      throw (DoNotRetry) new DoNotRetry("cannot emit: " + error.getMessage()).initCause(error);
    }
  }

  /** Lets no job with this job's {@link NewJob#key key} start for so long, as after a rate limit of its API. The attempt goes on. */
  public void restKey(Duration length) {
    if (durable != null && durable.isReplaying()) return;
    var request = RestKeyRequest.newBuilder().setInstanceId(runId()).setNodeGroup(task().getJob().getNodeGroup());
    keyRests.accept(request.setFencingToken(task().getFencingToken()).setDelay(Limits.millis("length", length)).build());
  }

  /**
   * For hooks: whether what the runner has thrown is a failure. It is none if the run sleeps, waits, has asked for {@link RetryLater},
   * is cancelled, or goes to another worker.
   */
  public boolean isFailure(Throwable thrown) {
    var stop = attempt.stopReason();
    if (stop != null) return stop == HeldAttempt.Stop.TIMEOUT;
    var error = Outcomes.unwrapped(thrown);
    return !(error instanceof Sleep || error instanceof RetryLater || error instanceof RunSuspended
        || error instanceof Payloads.UnknownMembers);
  }

  /** Adds a line to the log of the run. It never blocks. */
  public void log(String text) {
    log(Level.INFO, text);
  }

  /** Adds a warning to the log of the run. */
  public void warn(String text) {
    log(Level.WARNING, text);
  }

  public void log(Level level, String text) {
    if (durable != null && durable.isReplaying()) return;
    var line = LogLine.newBuilder().setAt(clock.millis()).setLevel(RunLogLine.toContract(level));
    logs.accept(line.setText(Limits.cut(text, Limits.TEXT_LENGTH)).build());
  }

  /** Reports progress from 0 to 1. */
  public void progress(double fraction, String text) {
    var report = attempt.name().setProgress(fraction > 0 ? Math.min(fraction, 1) : 0);
    attempt.extension = report.setText(Limits.cut(text, 1_024)).build();
  }

  /** Throws a CancellationException if the work must stop. It is for code that no interrupt reaches, such as a computation. */
  public void throwIfStopped() {
    if (attempt.mustStop()) throw new CancellationException(attempt + " must stop");
    currentTry().ifPresent(StepTry::throwIfTimedOut);
  }

  /** Returns false, or throws as {@link #throwIfStopped} does if the work must stop. */
  public boolean stopped() {
    throwIfStopped();
    return false;
  }

  Json mapper() {
    return new Json(codec, true);
  }
}
