package lts;

import java.util.function.Consumer;
import lts.proto.GroupLimits;
import lts.proto.KeyLimits;
import lts.proto.TypeLimits;

/** One limit for {@link LimitClient}. A limit that a call does not name keeps its value. */
public final class JobLimit {
  /** The value that removes a limit. */
  public static final int NONE = -1;

  private final String name;
  private final Consumer<GroupLimits.Builder> ofGroup;
  /** Null for a limit that only groups have. */
  private final Consumer<KeyLimits.Builder> ofKey;
  /** Null for a limit that types do not have. */
  private final Consumer<TypeLimits.Builder> ofType;

  private JobLimit(String name, Consumer<GroupLimits.Builder> ofGroup, Consumer<KeyLimits.Builder> ofKey) {
    this(name, ofGroup, ofKey, null);
  }

  private JobLimit(String name, Consumer<GroupLimits.Builder> ofGroup, Consumer<KeyLimits.Builder> ofKey,
      Consumer<TypeLimits.Builder> ofType) {
    this.ofType = ofType;
    this.name = name;
    this.ofGroup = ofGroup;
    this.ofKey = ofKey;
  }

  /** Maximum number of jobs at a time, across all workers. */
  public static JobLimit maxRunning(int count) {
    return new JobLimit("maxRunning", group -> group.setMaxRunning(count), key -> key.setMaxRunning(count),
        type -> type.setMaxRunning(count));
  }

  public static JobLimit startsPerSecond(double rate) {
    return new JobLimit("startsPerSecond", group -> group.setStartsPerSecond(rate), key -> key.setStartsPerSecond(rate),
        type -> type.setStartsPerSecond(rate));
  }

  /** While it is true, jobs are accepted but do not start. */
  public static JobLimit paused(boolean isPaused) {
    return new JobLimit("paused", group -> group.setPaused(isPaused), key -> key.setPaused(isPaused), type -> type.setPaused(isPaused));
  }

  /** Runs the jobs of a key one after the other. For a group, it applies to each of its keys. */
  public static JobLimit keyInOrder(boolean isInOrder) {
    return new JobLimit("keyInOrder", group -> group.setKeyInOrder(isInOrder), key -> key.setInOrder(isInOrder));
  }

  /** For a group: the maximum number of jobs at a time for each of its keys. */
  public static JobLimit keyMaxRunning(int count) {
    return new JobLimit("keyMaxRunning", group -> group.setKeyMaxRunning(count), key -> key.setMaxRunning(count));
  }

  /** For a group: the rate of each of its keys. */
  public static JobLimit keyStartsPerSecond(double rate) {
    return new JobLimit("keyStartsPerSecond", group -> group.setKeyStartsPerSecond(rate), key -> key.setStartsPerSecond(rate));
  }

  /** For a group: false allows its rates a burst of one second's starts. Default true. */
  public static JobLimit evenStarts(boolean isEven) {
    return new JobLimit("evenStarts", group -> group.setEvenStarts(isEven), null);
  }

  /** For a group: the number of waiting jobs at which it refuses further ones. */
  public static JobLimit backlog(long count) {
    return new JobLimit("backlog", group -> group.setBacklog(count), null);
  }

  void addTo(GroupLimits.Builder limits) {
    ofGroup.accept(limits);
  }

  void addTo(TypeLimits.Builder limits) {
    if (ofType == null) throw new IllegalArgumentException(name + " is no limit of types; use maxRunning, startsPerSecond or paused");
    ofType.accept(limits);
  }

  void addTo(KeyLimits.Builder limits) {
    if (ofKey == null) throw new IllegalArgumentException(name + " is a limit of groups; set it with setGroup");
    ofKey.accept(limits);
  }
}
