import java.nio.file.*;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import lts.*;

/** A worker for parts.long.test.ts. Its arguments are the gateway, the group, the slots and a folder with the files that it awaits. */
public class FanOut {
  record Plan(int count, int maxParallel, String gate, String group, boolean hasKeys) {}

  record Piece(int number, String gate) {}

  static final JobType<Integer, Integer> TREE = JobType.of("tree", Integer.class).returns(Integer.class);
  static final JobType<Integer, Integer> LEAF = JobType.of("leaf", Integer.class).returns(Integer.class);
  /** Number of the threads that wait for parts. */
  static final AtomicInteger waiting = new AtomicInteger();

  public static void main(String[] args) {
    try (var client = new Client(args[0])) {
      new Worker(client, args[1]).slots(Integer.parseInt(args[2])).lease(Duration.ofSeconds(20)).grace(Duration.ofMinutes(3)).shards()
          .runner(JobType.of("map", Plan.class).returns(Integer.class), FanOut::map)
          .runner(JobType.of("piece", Piece.class).returns(Integer.class), (piece, job) -> work(piece, Path.of(args[3])))
          .runner(JobType.of("map-once", Plan.class).returns(Integer.class), (plan, job) -> job.attempt() == 1 ? map(plan, job) : 0)
          .runner(TREE, (depth, job) -> sum(job, depth == 0 ? LEAF : TREE, depth - 1))
          .runner(JobType.of("root", Void.class).returns(Integer.class), (none, job) -> sum(job, LEAF, 0))
          .runner(LEAF, (none, job) -> {
            System.out.println("threads " + waiting.get());
            return 1;
          })
          .runner(JobType.of("send", String.class), (id, job) -> {
            for (int times = 0; times < 2; times++) client.run(id).send("item", new Piece(1, "a"), "first");
            client.run(id).send("item", "plain");
            return null;
          })
          .run();
    }
  }

  static int map(Plan plan, JobContext job) {
    var plain = JobType.of(plan.group == null ? "" : plan.group, "piece", Piece.class).returns(Integer.class);
    var type = plan.hasKeys ? plain.key(piece -> "customer") : plain;
    var parts = IntStream.rangeClosed(1, plan.count).mapToObj(n -> type.part("piece " + n, new Piece(n, plan.gate))).toList();
    var ended = plan.maxParallel > 0 ? job.runParts("pieces", parts, plan.maxParallel) : job.runParts("pieces", parts);
    var numbers = ended.results(Integer.class);
    if (!numbers.equals(numbers.stream().sorted().toList())) throw new DoNotRetry("the results are out of order");
    return numbers.stream().mapToInt(n -> n).sum();
  }

  /** Waits for the file GATE.NUMBER or GATE, and fails if the first is a folder. */
  static int work(Piece piece, Path folder) throws Exception {
    System.out.println("begin " + piece.number);
    var gates = piece.gate == null ? List.<Path>of() : List.of(folder.resolve(piece.gate + "." + piece.number), folder.resolve(piece.gate));
    while (!gates.isEmpty() && gates.stream().noneMatch(Files::exists)) Thread.sleep(20);
    if (!gates.isEmpty() && Files.isDirectory(gates.get(0))) throw new DoNotRetry("piece " + piece.number + " is broken");
    System.out.println("done " + piece.number);
    return piece.number;
  }

  static int sum(JobContext job, JobType<Integer, Integer> type, int payload) {
    var parts = List.of(type.part("left", payload), type.part("right", payload));
    waiting.incrementAndGet();
    try {
      return job.runParts("halves", parts).results(Integer.class).stream().mapToInt(n -> n).sum();
    } finally {
      waiting.decrementAndGet();
    }
  }
}
