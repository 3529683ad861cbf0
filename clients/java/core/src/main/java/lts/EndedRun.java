package lts;

import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import java.lang.reflect.Type;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** The run that a handler of {@link Worker#onFailure} or {@link Worker#onCancel} cleans up after. */
public final class EndedRun {
  private final JsonObject facts;
  private final Json mapper;

  EndedRun(JobContext job) {
    var text = job.input("lts.failure")
        .orElseThrow(() -> new DoNotRetry("the job has no input lts.failure; only a failure or a cancel starts it"));
    facts = JsonParser.parseString(text).getAsJsonObject();
    mapper = job.mapper();
  }

  public String id() {
    return facts.get("instance_id").getAsString();
  }

  public String taskId() {
    return facts.get("task_id").getAsString();
  }

  /** FAILED, LOST, CANCELLED or REPLACED. */
  public JobState state() {
    return JobState.valueOf(facts.get("state").getAsString());
  }

  /** The number of its last attempt. */
  public int attempt() {
    return facts.get("attempt").getAsInt();
  }

  /** The error of that attempt, or why it was cancelled. */
  public String message() {
    return facts.get("message").getAsString();
  }

  /** Empty unless it is the run of a schedule. */
  public Optional<Instant> scheduledTime() {
    return Optional.of(facts.get("scheduled_time").getAsLong()).filter(time -> time != 0).map(Instant::ofEpochMilli);
  }

  /** The names of its durable steps that had succeeded. */
  public List<String> steps() {
    var names = new ArrayList<>(facts.getAsJsonObject("steps").keySet());
    if (facts.has("omitted_steps")) facts.getAsJsonArray("omitted_steps").forEach(name -> names.add(name.getAsString()));
    return List.copyOf(names);
  }

  /**
   * The result of a step, if that had succeeded with one. Throws {@link DoNotRetry} for one of the largest results, if all together have
   * more than about 1 MiB.
   */
  public <T> Optional<T> result(String step, Class<T> type) {
    return read(step, type);
  }

  /** The result of a step that has a generic type. */
  public <T> Optional<T> result(String step, ResultType<T> type) {
    return read(step, type.type);
  }

  private <T> Optional<T> read(String step, Type type) {
    var json = facts.getAsJsonObject("steps").get(step);
    if (json == null && steps().contains(step)) throw new DoNotRetry("the result of step " + step + " is too large for a handler");
    return json == null ? Optional.empty() : Optional.ofNullable(mapper.read(json.getAsString(), type));
  }
}
