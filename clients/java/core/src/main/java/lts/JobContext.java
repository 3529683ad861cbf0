package lts;

import java.lang.reflect.Type;
import java.time.Instant;
import java.time.LocalDate;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CancellationException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import lts.proto.*;

/** One attempt of a job, as its runner gets it. Any thread may use it. */
public final class JobContext {
  /** The period whose data a run processes. {@code until} is exclusive. */
  public record Period(Instant from, Instant until, LocalDate date) {}

  static final ThreadLocal<JobContext> CURRENT = new ThreadLocal<>();

  /** Whether the runner has returned {@link Done}. */
  boolean isDone;
  /** Whether the runner has returned a plain result. */
  boolean hasReturned;
  /** Whether the runner is that of a {@link JobType}, for which any return is a success. */
  volatile boolean isTyped;

  final HeldAttempt attempt;
  private final Codec codec;
  private final Consumer<SaveCheckpointRequest> store;
  private final Consumer<LogLine> logs;
  private final AtomicLong saves = new AtomicLong();
  private volatile String checkpoint;

  JobContext(HeldAttempt attempt, Codec codec, Consumer<SaveCheckpointRequest> store, Consumer<LogLine> logs) {
    this.attempt = attempt;
    this.codec = codec;
    this.store = store;
    this.logs = logs;
    checkpoint = attempt.task.getRunState().getCheckpoint();
  }

  /** The attempt whose runner has this thread. */
  public static Optional<JobContext> current() {
    return Optional.ofNullable(CURRENT.get());
  }

  /** All fields of the contract: ids, attempt, fencing token, signals, and the job. */
  public Task task() {
    return attempt.task;
  }

  /** The result or error of an earlier step, if that has run. Throws {@link DoNotRetry} for a truncated result. */
  public Optional<String> input(String step) {
    var text = task().getJob().getInputsMap().get(step);
    if (text != null && Limits.truncatedKind(text).equals("result"))
      throw new DoNotRetry("the result of step " + step + " was truncated at 64 KiB; store large data elsewhere");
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
  public <T> T json(Class<T> type) {
    return mapper().read(text(), type);
  }

  /** The payload as the argument of a typed runner. A String also takes a text that is no JSON string. */
  public Object argument(Type type) {
    if (type == Void.class) return null;
    var isQuoted = task().getJob().getContentType().startsWith("application/json") && text().startsWith("\"");
    return type == String.class && !isQuoted ? text() : mapper().read(text(), type);
  }

  public Map<String, String> params() {
    return task().getJob().getExtParamsMap();
  }

  public Instant scheduledTime() {
    return Instant.ofEpochMilli(task().getScheduledTime());
  }

  /** A job without shards is number 0 of 1. */
  public Shard shard() {
    return task().getJob().hasShard() ? task().getJob().getShard() : Shard.newBuilder().setCount(1).build();
  }

  public Optional<Period> period() {
    if (!task().getJob().hasDataPeriod()) return Optional.empty();
    var period = task().getJob().getDataPeriod();
    var from = Instant.ofEpochMilli(period.getFrom());
    return Optional.of(new Period(from, Instant.ofEpochMilli(period.getUntil()), LocalDate.parse(period.getDate())));
  }

  /** The last value that this or an earlier attempt has saved. */
  public <T> Optional<T> checkpoint(Class<T> type) {
    // A saved number would not be found again in a collection whose types are unknown.
    if (type.getTypeParameters().length > 0)
      throw new DoNotRetry(type.getSimpleName() + ".class lacks the types of its content; give a record or an array");
    return Optional.ofNullable(mapper().read(checkpoint, type));
  }

  /** Saves up to 64 KiB of JSON for later attempts. It waits out an outage for as long as the attempt has its lease. */
  public void save(Object value) {
    var request = SaveCheckpointRequest.newBuilder()
        .setNodeGroup(task().getJob().getNodeGroup())
        .setInstanceId(task().getInstanceId())
        .setFencingToken(task().getFencingToken())
        .setSequence(saves.incrementAndGet())
        .setValue(written(value));
    if (request.getValueBytes().size() > 65_536) throw new DoNotRetry("the checkpoint has more than 64 KiB");
    while (true) {
      try {
        store.accept(request.build());
        checkpoint = request.getValue();
        return;
      } catch (LtsException error) {
        if (error.reason().equals("ATTEMPT_OVER")) attempt.stop(HeldAttempt.Stop.LEASE_LOST);
        if (!error.isTransient() || mustStop() || Thread.currentThread().isInterrupted()) throw error;
      }
    }
  }

  private String written(Object value) {
    try {
      return mapper().write(value, "checkpoint");
    } catch (IllegalArgumentException error) {
      // A retry would repeat the work before the save, and fail in the same way.
      throw new DoNotRetry(error.getMessage());
    }
  }

  /** Adds a line to the log of the run. It never blocks. */
  public void log(String text) {
    log(LogLevel.LOG_LEVEL_INFO, text);
  }

  public void log(LogLevel level, String text) {
    var line = LogLine.newBuilder().setAt(System.currentTimeMillis()).setLevel(level);
    logs.accept(line.setText(Limits.cut(text, Limits.TEXT_LENGTH)).build());
  }

  /** Reports progress from 0 to 1. */
  public void progress(double fraction, String text) {
    var report = attempt.name().setProgress(fraction > 0 ? Math.min(fraction, 1) : 0);
    attempt.extension = report.setText(Limits.cut(text, 1_024)).build();
  }

  /** Throws a CancellationException if the work must stop. It is for code that no interrupt reaches, such as JDBC. */
  public void throwIfStopped() {
    if (mustStop()) throw new CancellationException(attempt + " must stop");
  }

  /**
   * Whether the work must stop. In a typed or annotated runner it throws as {@link #throwIfStopped} does, because an early
   * return would be a success.
   */
  public boolean stopped() {
    if (!isTyped) return mustStop();
    throwIfStopped();
    return false;
  }

  Json mapper() {
    return new Json(codec, isTyped);
  }

  private boolean mustStop() {
    return attempt.stopReason() != null || attempt.end() != null;
  }
}
