package lts;

import java.lang.reflect.Type;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.Predicate;
import lts.proto.BatchResult;
import lts.proto.Job;
import lts.proto.ReadBatchRequest;
import lts.proto.ReadBatchResponse;
import org.jspecify.annotations.Nullable;

/** {@code runParts} for one attempt. The JobTracker knows the parts of each batch, so the worker only gives parts, waits and reads. */
final class Batches {
  static final int MAX_PARALLEL = 1_000;
  /** Maximum parts in one call. Other jobs of the group wait for its commit. */
  private static final int MAX_CALL_PARTS = 125;
  /** Time after which the next part is sent at once, so that a slow source does not wait for a full call. */
  private static final long GATHER_MS = 200;
  private static final long SHORTEST_PAUSE_MS = 20;
  private static final long LONGEST_PAUSE_MS = 1_000;

  private final HeldAttempt attempt;
  private final PartCalls calls;
  private final PartEncoder encoder;
  private final Json mapper;
  private final Consumer<String> warn;
  private final Runnable onWait;
  private final AtomicInteger count = new AtomicInteger();
  /** For each batch, the ids of the given parts that earlier code had stored without a batch. */
  private final Map<String, Set<String>> joined = new ConcurrentHashMap<>();

  /** {@code onWait} is called when the attempt has given up its slot. */
  Batches(Client client, HeldAttempt attempt, Consumer<String> warn, Runnable onWait) {
    this.attempt = attempt;
    this.warn = warn;
    this.onWait = onWait;
    calls = new PartCalls(client, attempt, warn);
    encoder = new PartEncoder(client, attempt.task);
    mapper = new Json(client.codec, true);
  }

  /**
   * {@code size} is 0 if it is unknown, and {@code maxParallel} is 0 without a limit. With {@code isDurable}, an error of the source is
   * thrown only when the earlier parts have ended, so that no compensation overtakes them.
   */
  <R> EndedParts<R> run(String name, Iterator<? extends JobPart<?>> parts, int size, int maxParallel, boolean isDurable) {
    if (!JobChecks.isName(name)) throw new DoNotRetry(JobChecks.nameRefusal("a batch", name));
    var job = attempt.task.getJob();
    if (job.hasParent() && !job.getParent().getStep())
      throw new DoNotRetry("a shard, or a part that is not made by a job type, cannot wait for parts");
    if (Commits.pending().isPresent())
      warn.accept("runParts waits inside a transaction: the parts do not see its changes, and may lack the connection that it holds");
    var batch = new Batch(name, size, maxParallel);
    try {
      batch.give(parts);
    } catch (RuntimeException error) {
      if (isDurable && !attempt.mustStop()) batch.awaitEnd();
      throw error;
    }
    return batch.awaitEnd();
  }

  /** Waits for the parts of earlier attempts that this one has not given again. Its success would fail the run, and cancel them. */
  void awaitEarlierParts() {
    long beganAt = Time.now();
    try {
      for (var type = calls.findLivePart(); type.isPresent(); type = calls.findLivePart())
        pause(this, Set.of(type.get()), beganAt);
    } finally {
      attempt.endWait(this);
    }
  }

  /** Gives up the slot, and sleeps until the next poll of a wait. */
  private void pause(Object wait, Set<String> awaitedTypes, long beganAt) {
    if (attempt.beginWait(wait, awaitedTypes)) onWait.run();
    calls.pause(Math.min(Math.max(SHORTEST_PAUSE_MS, (Time.now() - beganAt) / 10), LONGEST_PAUSE_MS));
  }

  /** One call of {@code runParts}. */
  private final class Batch {
    private final String name;
    private final int size;
    private final int number = count.incrementAndGet();
    private final Set<String> joinedIds;
    /** The types of the given parts, which this worker must keep taking while the attempt waits. */
    private final Set<String> types = ConcurrentHashMap.newKeySet();
    private final List<Job> unsent = new ArrayList<>();
    /** The result type of the first part. Only the parts with another one are kept by name, because a batch may have millions. */
    private @Nullable Type resultType;
    private final Map<String, Type> otherResultTypes = new HashMap<>();
    private int unsentBytes;
    private long sentAt = Time.now();
    /** The limit that the runner has given, which the JobTracker enforces. */
    private final int givenLimit;
    private int maxParallel;

    Batch(String name, int size, int maxParallel) {
      this.name = name;
      this.size = size;
      this.maxParallel = maxParallel;
      givenLimit = maxParallel;
      joinedIds = joined.computeIfAbsent(name, key -> ConcurrentHashMap.newKeySet());
    }

    void give(Iterator<? extends JobPart<?>> parts) {
      for (int room = 0; parts.hasNext(); room--) {
        var part = parts.next();
        if (resultType == null) resultType = part.job.resultType;
        if (!resultType.equals(part.job.resultType)) otherResultTypes.put(part.name(), part.job.resultType);
        // The proxy of each part in another group polls, so their number always has a limit.
        if (maxParallel == 0 && encoder.isElsewhere(part)) maxParallel = MAX_PARALLEL;
        types.add(JobType.nameOf(part.job.fields().getType()));
        if (maxParallel > 0 && room <= 0) room = waitForRoom();
        add(encoder.encode(part, name, number, givenLimit));
        if (maxParallel > 0 && room == 1) flush();
      }
    }

    <R> EndedParts<R> awaitEnd() {
      flush();
      var end = waitUntil(request().setMaxParallel(maxParallel), ReadBatchResponse::getEnded);
      var onRead = attempt.failures.watch(name, end.getFailed());
      return new EndedParts<>(end, token -> calls.read(request().setPageToken(token)), this::readResult, onRead);
    }

    private <R> R readResult(BatchResult part) {
      var type = otherResultTypes.getOrDefault(part.getName(), Objects.requireNonNullElse(resultType, Void.class));
      return mapper.readResult(part.getResult(), type, "the result of part " + part.getName());
    }

    private void add(Job part) {
      if (unsentBytes + part.getSerializedSize() > Limits.BATCH_BYTES) flush();
      unsent.add(part);
      unsentBytes += part.getSerializedSize();
      if (unsent.size() == MAX_CALL_PARTS || Time.now() - sentAt >= GATHER_MS) flush();
    }

    private void flush() {
      calls.send(List.copyOf(unsent), joinedIds::add);
      unsent.clear();
      unsentBytes = 0;
      sentAt = Time.now();
    }

    /** The JobTracker counts the stored parts, so the limit also holds for an attempt that follows a lost worker. */
    private int waitForRoom() {
      flush();
      var room = waitUntil(request().setMaxParallel(maxParallel).setHasMore(true).setSize(size), reply -> reply.getRoom() > 0).getRoom();
      sentAt = Time.now();
      return room;
    }

    private ReadBatchResponse waitUntil(ReadBatchRequest.Builder request, Predicate<ReadBatchResponse> isOver) {
      long beganAt = Time.now();
      var reply = calls.read(request);
      try {
        while (!isOver.test(reply)) {
          types.add(JobType.nameOf(reply.getAwaitedType()));
          pause(this, types, beganAt);
          reply = calls.read(request);
        }
      } finally {
        attempt.endWait(this);
      }
      calls.requireStored();
      return reply;
    }

    private ReadBatchRequest.Builder request() {
      return ReadBatchRequest.newBuilder().setBatch(name).setJoined(joinedIds.size());
    }
  }
}
