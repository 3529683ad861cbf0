package lts;

import java.lang.reflect.Type;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.time.LocalDate;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CancellationException;
import java.util.function.Consumer;
import lts.proto.*;

/** One attempt of a job, as its runner gets it. Any thread may use it. */
public final class JobContext {
  /** The period whose data a run processes. {@code until} is exclusive. */
  public record Period(Instant from, Instant until, LocalDate date) {}

  static final ThreadLocal<JobContext> CURRENT = new ThreadLocal<>();

  /** Whether the runner has returned, and that is a success also after an interrupt. */
  boolean isDone;
  /** Whether the runner has returned a plain result. */
  boolean hasReturned;
  /** Whether the runner is that of a {@link JobType}, whose return is a success unless it has noticed a stop. */
  volatile boolean isTyped;
  /** Retries that the {@link JobType} of the runner declares. */
  volatile int declaredRetries;
  /** Whether {@link #markDone} was called. */
  volatile boolean isMarkedDone;
  /** The error with which {@link #argument} has refused the payload, or null. */
  volatile RuntimeException payloadError;

  final HeldAttempt attempt;
  final Checkpoints checkpoints;
  private final Codec codec;
  private final Consumer<LogLine> logs;

  JobContext(HeldAttempt attempt, Codec codec, Consumer<SaveCheckpointRequest> store, Consumer<LogLine> logs) {
    this.attempt = attempt;
    this.codec = codec;
    this.logs = logs;
    checkpoints = new Checkpoints(attempt, store);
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

  /**
   * The payload as the argument of a typed runner. A String also takes a text that is no JSON string. Call it before any work:
   * if its error ends the attempt, the job goes to other workers.
   */
  public Object argument(Type type) {
    if (type == Void.class) return null;
    var isQuoted = task().getJob().getContentType().startsWith("application/json") && text().startsWith("\"");
    try {
      return type == String.class && !isQuoted ? text() : mapper().read(text(), type);
    } catch (RuntimeException error) {
      payloadError = error;
      throw error;
    }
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

  /** Says that the work is complete, as {@link Done} does: a return is then a success, also after an interrupt. */
  public void markDone() {
    isMarkedDone = true;
  }

  private String written(Object value) {
    try {
      var text = mapper().write(value, "checkpoint");
      if (text.getBytes(StandardCharsets.UTF_8).length > 65_536) throw new DoNotRetry("the checkpoint has more than 64 KiB");
      return text;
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
    if (attempt.reportStop()) throw new CancellationException(attempt + " must stop");
  }

  /** Whether the work must stop. In a typed or annotated runner it throws as {@link #throwIfStopped} does. */
  public boolean stopped() {
    if (!isTyped) return attempt.reportStop();
    throwIfStopped();
    return false;
  }

  Json mapper() {
    return new Json(codec, isTyped);
  }
}
