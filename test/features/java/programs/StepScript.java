import com.google.gson.Gson;
import java.io.IOException;
import java.nio.file.*;
import java.time.Duration;
import java.util.*;
import java.util.concurrent.*;
import java.util.stream.Collectors;
import lts.*;

/** TestProgram with the job type `steps`, which conformance/step-script.ts specifies. */
public record StepScript(JobContext job, List<EndedParts<?>> kept) {
  record Script(List<Operation> script) {}

  static class Operation {
    String op;
    String name;
    String text = "";
    String number;
    Integer size;
    Integer timeout;
    int fails;
    int retries;
    long ms;
    boolean refuses;
    boolean holds;
    boolean rethrows;
    boolean undoes;
    String[] names;
    List<Operation> ops = List.of();
    List<Operation> handler;
    Map<String, Map<String, String>> parts;
  }

  public static void main(String[] args) throws IOException {
    TestProgram.moreRunners = worker -> worker.durableRunner(JobType.of("steps", Script.class).returns(Object.class), StepScript::run);
    TestProgram.main(args);
  }

  static Object run(Script payload, JobContext job) throws Exception {
    TestProgram.note("start", job);
    var deployed = file(job.taskId() + ".script");
    var script = Files.exists(deployed) ? new Gson().fromJson(Files.readString(deployed), Script.class) : payload;
    job.stepDefaults(new StepOptions().retries(7).retryDelay(Duration.ofMillis(1)));
    var outputs = new StepScript(job, new ArrayList<>()).performAll(script.script);
    return TestProgram.done(job, outputs.stream().filter(output -> !output.isEmpty()).collect(Collectors.joining(",")));
  }

  static Path file(String suffix) {
    return Path.of(TestProgram.options.effects() + "." + suffix);
  }

  List<String> performAll(List<Operation> operations) {
    var outputs = new ArrayList<String>();
    for (var operation : operations) outputs.addAll(perform(operation));
    return outputs;
  }

  List<String> perform(Operation operation) {
    var length = Duration.ofMillis(operation.ms);
    switch (operation.op) {
      case "sleep" -> job.sleep(operation.name, length);
      case "unread" -> kept.add(runBatch(operation));
      case "log" -> job.log(operation.text);
      default -> {
        return switch (operation.op) {
          case "step" -> List.of(step(operation));
          case "signal" -> outputOf(job.waitFor(operation.name, length, operation.names));
          case "message" -> outputOf(job.receive(operation.name, length, operation.names));
          case "part" -> List.of(job.runPart(TestProgram.partDoing(operation.name, operation.text, String.class)));
          case "emit" -> {
            var emitter = job.emitter();
            java.util.concurrent.CompletableFuture.runAsync(() -> emitter.accept(operation.text)).join();
            yield List.<String>of();
          }
          case "parts" -> List.of(runParts(operation));
          case "failed" -> List.of(kept.getLast().failed() + " failed");
          case "try" -> attempt(operation);
          case "parallel" -> inParallel(operation.ops);
          default -> throw new IllegalStateException("outside");
        };
      }
    }
    return List.of();
  }

  static List<String> outputOf(Optional<Received> got) {
    return List.of(got.map(each -> each.name() + "=" + each.value()).orElse("timeout"));
  }

  List<String> attempt(Operation operation) {
    try {
      return performAll(operation.ops);
    } catch (RuntimeException error) {
      var outputs = performAll(operation.handler);
      if (operation.rethrows) throw error;
      outputs.add(0, error instanceof StepFailedException failed ? ("caught " + failed.code()).strip() : "caught");
      return outputs;
    }
  }

  List<String> inParallel(List<Operation> operations) {
    var branches = operations.stream().map(each -> CompletableFuture.supplyAsync(() -> perform(each), TestProgram.pool)).toList();
    return branches.stream().flatMap(branch -> branch.join().stream()).toList();
  }

  EndedParts<?> runBatch(Operation operation) {
    var type = JobType.of("obey", Object.class);
    return job.runParts(operation.name, operation.parts.entrySet().stream().map(part -> type.part(part.getKey(), part.getValue())));
  }

  String runParts(Operation operation) {
    var ended = runBatch(operation);
    return ended.requireSuccess().results().map(part -> part.name() + "=" + part.message()).sorted().collect(Collectors.joining("+"));
  }

  String step(Operation operation) {
    var options = new StepOptions().retries(operation.retries);
    if (operation.undoes) options = options.undoes();
    if (operation.timeout != null) options = options.executionTimeout(Duration.ofMillis(operation.timeout));
    if (operation.number != null) return "" + job.step(operation.name, Long.class, options, key -> Long.valueOf(work(operation, key)));
    var text = job.step(operation.name, String.class, options, key -> work(operation, key));
    return operation.size == null ? text : "" + text.length();
  }

  String work(Operation operation, String key) throws Exception {
    var prefix = job.taskId() + "\t" + operation.name + "\t";
    try (var file = new java.io.FileOutputStream(file("steps").toFile(), true)) {
      file.write((prefix + key + "\n").getBytes(java.nio.charset.StandardCharsets.UTF_8));
    }
    while (operation.holds && !Files.exists(file(job.taskId()))) Thread.sleep(50);
    performAll(operation.ops);
    if (operation.refuses) throw new DoNotRetry("never");
    if (operation.fails > 0 && Files.readString(file("steps")).lines().filter(line -> line.startsWith(prefix)).count() <= operation.fails)
      throw new IOException("boom");
    return operation.size != null ? "x".repeat(operation.size) : Objects.requireNonNullElse(operation.number, operation.text);
  }
}
