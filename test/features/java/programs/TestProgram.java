import com.google.gson.Gson;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.*;
import java.time.*;
import java.util.*;
import java.util.concurrent.*;
import java.util.logging.Logger;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import lts.*;

/** The test program that the head of conformance/suite.ts specifies, with further actions for java.system.test.ts. */
public class TestProgram {
  record Options(String address, String group, String effects, int slots, long lease, long grace, String access) {}

  record Submission(String task_id, String node_group, String type, String payload) {}

  record Action(@com.google.gson.annotations.SerializedName("do") String name, String text, Integer count, LocalDate day) {}

  record Report(int rows, Map<LocalDate, Double> means, Optional<String> note) {}

  record Charge(@com.google.gson.annotations.SerializedName("in_cents") long cents, TimeUnit per, Boolean dry, Instant at,
      Optional<String> note) {}

  static class Amount {
    long cents;
  }

  static class Fee extends Amount {
    int months = 12;
    transient int hash;
  }

  static final String CUT_TEXT = "Vielen Dank für alles 👍".substring(0, 23);
  static final Duration PATIENT = Duration.ofMinutes(3);
  static final ExecutorService pool = Executors.newCachedThreadPool();
  static final JobType<Action, Object> RETRIED = JobType.of("retried", Action.class).returns(Object.class).retries(2).retryDelay(Duration.ofMillis(1))
      .executionTimeout(Duration.ofHours(1)).with(job -> job.maxLost(5));
  static final JobType<Action, Object> ONCE = JobType.of("once", Action.class).returns(Object.class).key(action -> "acme").with(NewJob::atMostOnce);
  static final JobType<Action, Object> LIMITED = JobType.of("limited", Action.class).returns(Object.class).maxRunning(1).startsPerSecond(50);
  static final JobType<Action, Object> VM = JobType.of("vm", Action.class).returns(Object.class);
  static Options options;
  static Client workerClient;
  /** Adds the runners of a program that extends this one. */
  static java.util.function.UnaryOperator<Worker> moreRunners = worker -> worker;

  public static void main(String[] args) throws IOException {
    options = new Gson().fromJson(args[1], Options.class);
    var access = options.access == null ? null : Access.folder(Path.of(options.access));
    try (var client = access == null ? new Client(options.address) : new Client(options.address, access)) {
      if (args[0].equals("submit")) {
        var job = new Gson().fromJson(new String(System.in.readAllBytes(), StandardCharsets.UTF_8), Submission.class);
        submitOrExit(() -> client.withTimeout(PATIENT).submit(NewJob.of(job.node_group, job.type).taskId(job.task_id).payload(job.payload)));
        return;
      }
      if (args[0].equals("names")) {
        submitNames(client.withTimeout(Duration.ofMinutes(3)));
        return;
      }
      workerClient = client;
      Logger.getLogger("").addHandler(new RunLogHandler());
      moreRunners.apply(new Worker(client, options.group))
          .slots(options.slots)
          .lease(Duration.ofMillis(options.lease))
          .grace(Duration.ofMillis(options.grace))
          .stopWait(Duration.ofSeconds(10))
          .shards()
          .runner(JobType.of("echo", Void.class).returns(Object.class), (none, job) -> done(note("start", job), HexFormat.of().formatHex(job.payload())))
          .runner(JobType.of("obey", Void.class).returns(Object.class), (none, job) -> obey(note("start", job), job.json(Action.class)))
          .runner(JobType.of(options.group, "count", Action.class).returns(Object.class), (action, job) -> done(note("start", job), "counted"))
          .runner(RETRIED, (action, job) -> obey(note("start", job), action))
          .runner(ONCE, (action, job) -> obey(note("start", job), action))
          .runner(LIMITED, (action, job) -> obey(note("start", job), action))
          .runner(JobType.of("mean", Void.class).returns(Map.class), (none, job) -> Map.of("mean", Double.NaN))
          .runner(Operations.BILL, Operations::bill)
          .durableRunner(Operations.INBOX, Operations::inbox)
          .durableRunner(VM, TestProgram::provision)
          .onCancel(VM, TestProgram::cleanUp)
          .onFailure(VM, true, TestProgram::cleanUp)
          .run();
    }
  }

  static void submitOrExit(Runnable submit) {
    try {
      submit.run();
    } catch (LtsException error) {
      if (error.isTransient()) throw error;
      System.out.println("refused " + error.getMessage());
      System.exit(3);
    }
  }

  static NewJob<String> returning(String group, String text) {
    return NewJob.of(group, "obey").json(Map.of("do", "return", "text", text));
  }

  static void submitNames(Client client) throws IOException {
    var names = new Gson().fromJson(new String(System.in.readAllBytes(), StandardCharsets.UTF_8), String[].class);
    var report = new ArrayList<String>();
    var job = returning(options.group, "ok");
    client.submit(job.taskId("cut").param("name", CUT_TEXT).with(fields -> fields.setTitle(CUT_TEXT)));
    client.submit(job.taskId("healthy"));
    for (var cut : List.of(job.taskId(CUT_TEXT), job.with(fields -> fields.setLimitKey(CUT_TEXT)), job.requestId(CUT_TEXT)))
      try {
        client.submit(cut);
      } catch (LtsException error) {
        report.add("refused " + error.getMessage());
      }
    try {
      client.submitMany(Stream.of("before-cut", CUT_TEXT, "after-cut").map(job::taskId).toList());
    } catch (BatchFailedException error) {
      report.add("many " + String.join(",", IntStream.range(0, 3).mapToObj(at -> reasonAt(error, at)).toList()));
    }
    var idle = options.group + "-idle";
    for (var name : names)
      for (var group : List.of(options.group, idle)) client.submit(returning(group, name).taskId(name));
    for (int at = 0; at < names.length; at++) {
      var run = client.runOfTask(idle, names[at]).orElseThrow();
      report.add("found " + run.info().taskId());
      if (at % 2 == 0) run.cancel();
    }
    Files.write(Path.of(options.effects + ".report"), report);
  }

  static String reasonAt(BatchFailedException error, int at) {
    return error.runs().containsKey(at) ? "" : error.errors().get(at).reason();
  }

  static Object obey(JobContext job, Action action) throws Exception {
    return switch (action.name) {
      case "return" -> done(job, action.text);
      case "throw" -> throw new IOException(action.text.repeat(action.count));
      case "crash" -> new long[Integer.MAX_VALUE];
      case "hold" -> hold(job);
      case "block" -> block(job);
      case "fail" -> throw new DoNotRetry(action.text);
      case "later" -> {
        if (job.attempt() == 1) throw new RetryLater(Duration.ofMillis(1), "later");
        yield done(job, "again");
      }
      case "save" -> done(job, job.checkpoint(String.class).orElseThrow(() -> {
        job.save(action.text);
        return new Sleep(Duration.ofMillis(1));
      }));
      case "input" -> done(job, job.input(action.text).orElseThrow());
      case "log" -> {
        for (int line = 0; line < action.count; line++) job.log(line + " " + action.text);
        job.progress(0.5, "");
        yield hold(job);
      }
      case "burst" -> {
        for (int line = 0; line < action.count; line++) {
          var level = line % 10 == 0 ? "WARNING" : line % 1000 == 999 ? "ERROR" : "INFO";
          job.log(System.Logger.Level.valueOf(level), line + " " + action.text);
        }
        job.progress(0.5, "");
        yield hold(job);
      }
      case "cut" -> done(job, CUT_TEXT);
      case "signals" -> done(job, String.join(",", action.text.lines().map(job.task().getRunState().getSignalsMap()::get).toList()));
      case "period" -> {
        var period = job.period().orElseThrow();
        yield done(job, period.from().toEpochMilli() + " " + period.until().toEpochMilli() + " " + period.date());
      }
      case "batches" -> done(job, runBatches(job, action.text.lines().toList()));
      case "emit" -> emit(job, action);
      case "read" -> done(job, readFeed(job, action.text.split(" ", -1)));
      case "call" -> done(job, callPart(job, action));
      case "keyed" -> done(job, runKeyed(job, action));
      case "skip" -> done(job, skip(action.text));
      case "follow" -> done(job, follow(job, action));
      case "overrides" -> done(job, submitOverrides(job));
      case "edit" -> {
        var limit = JobLimit.maxRunning(action.count > 0 ? action.count : JobLimit.NONE);
        workerClient.withTimeout(PATIENT).limits(options.group).setType(action.text, limit, JobLimit.paused(action.count > 0));
        yield done(job, "edited");
      }
      case "waits" -> waitForMany(job, action.count);
      default -> obeyInJava(job, action);
    };
  }

  static Object obeyInJava(JobContext job, Action action) {
    return switch (action.name) {
      case "future" -> CompletableFuture.completedStage(pool.submit(() -> hold(job)));
      case "deaf-future" -> CompletableFuture.supplyAsync(() -> block(job), pool);
      case "complete-future" -> pool.submit(() -> {
        finishAtStop(job);
        Thread.sleep(500);
        return done(job, "whole");
      });
      case "failed-future" -> CompletableFuture.failedFuture(new DoNotRetry("bad"));
      case "futures" -> List.of(new CompletableFuture<String>());
      case "stream" -> Stream.of("a").map(each -> done(job, each));
      case "lambda" -> (Runnable) () -> done(job, "");
      case "rows" -> done(job, List.of(Map.of("at", new java.sql.Timestamp(0)), new Fee()));
      case "nan" -> done(job, Map.of("mean", Double.NaN));
      case "record" -> done(job, new Report(5, Map.of(action.day, 1.0), Optional.empty()));
      case "shard" -> done(job, job.shardIndex() + " of " + job.shardCount());
      case "charge" -> {
        job.save(job.json(Charge.class));
        yield done(job, job.checkpoint(Charge.class));
      }
      case "fee" -> done(job, job.json(Fee.class).cents + " for " + job.json(Fee.class).months);
      case "raw" -> job.checkpoint(Set.class);
      case "unsaved" -> {
        job.save(new Object());
        yield null;
      }
      case "past" -> job.attempt() == 1 ? new Sleep(Duration.ofSeconds(-1)) : done(job, "woke");
      case "complete" -> {
        finishAtStop(job);
        yield done(job, "whole");
      }
      case "logger" -> {
        Logger.getLogger("shop").warning(action.text);
        yield done(job, "");
      }
      case "swallow", "give-up" -> {
        try {
          yield hold(job);
        } catch (InterruptedException stop) {
          if (action.name.equals("give-up")) throw new DoNotRetry("failed");
          if (!"done".equals(action.text)) yield "stopped";
          job.markDone();
          yield done(job, "stopped");
        }
      }
      default -> done(job, new Operations(workerClient.withTimeout(PATIENT).withGroup(options.group), options.group).obey(job, action));
    };
  }

  /** Notices the stop, and declares the work complete all the same. */
  static void finishAtStop(JobContext job) {
    note("tick", job);
    try {
      while (!job.stopped()) java.util.concurrent.locks.LockSupport.parkNanos(10_000_000);
    } catch (CancellationException stop) {
      job.markDone();
    }
  }

  static String runBatches(JobContext job, List<String> names) {
    var results = new ArrayList<String>();
    for (var name : names) {
      var part = JobType.of("obey", Action.class).returns(String.class).part("member-" + results.size(), new Action("return", name, null, null));
      results.addAll(job.runParts(name, List.of(part)).results(String.class));
    }
    return String.join("\n", results);
  }

  static <R> JobPart<R> partDoing(String name, String action, Class<R> result) {
    return JobType.of("obey", Action.class).returns(result).part(name, new Action(action, "41", null, null));
  }

  static String callPart(JobContext job, Action action) {
    try {
      return String.valueOf(job.runPart(partDoing(job.taskId() + "-part", action.text, Integer.class)) + 1);
    } catch (PartFailedException error) {
      if (action.count == 1) return "caught " + error.part();
      throw error;
    }
  }

  static String runKeyed(JobContext job, Action action) {
    var type = JobType.of("obey", Action.class);
    var parts = new ArrayList<JobPart<Void>>();
    for (var key : action.text.split("\n")) parts.add(type.key(key).part("keyed-" + parts.size(), new Action("hold", null, null, null)));
    if (action.count > 0) job.runParts("keyed", parts, action.count);
    else job.runParts("keyed", parts);
    return "ended";
  }

  static String submitOverrides(JobContext job) {
    var action = new Action("throw", "down", 1, null);
    var failing = RETRIED.job(action);
    workerClient.withTimeout(PATIENT).withGroup(options.group).submitMany(List.of(
        failing.taskId("own-zero").retries(0).executionTimeout(Duration.ZERO),
        failing.taskId("own-once").atMostOnce(),
        failing.taskId("own-both").atMostOnce().retries(2),
        failing.taskId("own-none")));
    return job.runParts("own", List.of(RETRIED.retries(0).part("own-part", action))).failed() == 1 ? "submitted" : "the part has not failed";
  }

  static Object hold(JobContext job) throws InterruptedException {
    while (!Files.exists(Path.of(options.effects + "." + job.taskId()))) {
      note("tick", job);
      Thread.sleep(100);
    }
    return done(job, "released");
  }

  static Object provision(Action action, JobContext job) {
    job.step("create", Long.class, key -> 9007199254740993L);
    if (action.name().equals("sleep")) job.sleep("trial", Duration.ofHours(1));
    if (action.name().equals("fail")) throw new lts.DoNotRetry(action.text);
    return done(job, action.text);
  }

  static void cleanUp(Action action, lts.EndedRun ended, JobContext job) throws Exception {
    var line = "%s %s %s %d %s\n".formatted(ended.state(), ended.taskId(), action.text,
        ended.result("create", Long.class).orElseThrow(), ended.result("attach", String.class).orElse("none"));
    Files.writeString(Path.of(options.effects + "." + ended.id()), line, StandardOpenOption.CREATE, StandardOpenOption.APPEND);
    hold(job);
  }

  static String skip(String id) {
    workerClient.withTimeout(PATIENT).run(id).cancelWithoutHandlers();
    return "skipped";
  }

  static String follow(JobContext job, Action action) throws Exception {
    var run = workerClient.withTimeout(PATIENT).run(action.text);
    note("tick", job);
    try {
      if (action.count == 2) return String.valueOf(run.cancel());
      return action.count == 1 ? run.info().id() : run.result(PATIENT);
    } catch (LtsException error) {
      return error.reason();
    }
  }

  static Object emit(JobContext job, Action action) throws InterruptedException {
    for (int number = 0; number < action.count; number++) job.emit(number + " " + action.text);
    var result = hold(job);
    job.emit("last");
    return result;
  }

  static String readFeed(JobContext job, String[] place) {
    note("tick", job);
    var texts = new ArrayList<String>();
    for (var item : workerClient.run(place[0]).feed(place[1])) {
      texts.add(switch (item.kind()) {
        case VALUE -> item.value(String.class);
        case BEGIN -> "begin " + item.attempt();
        case END -> "end " + item.state();
      });
    }
    return String.join(",", texts);
  }

  static Object waitForMany(JobContext job, int count) throws Exception {
    var client = workerClient.withTimeout(PATIENT);
    var idle = options.group + "-idle";
    var taskId = job.taskId();
    var jobs = IntStream.range(0, count).mapToObj(number -> returning(idle, "" + number).taskId(taskId + "-" + number)).toList();
    var waits = client.submitMany(jobs).stream()
        .map(run -> pool.submit(() -> run.result(Duration.ofHours(1))))
        .toList();
    while (!Files.exists(Path.of(options.effects + "." + taskId))) {
      long start = System.nanoTime();
      client.submit(NewJob.of(idle, "echo"));
      var line = (System.nanoTime() - start) / 1_000 + "\n";
      Files.writeString(Path.of(options.effects + ".submits"), line, StandardOpenOption.CREATE, StandardOpenOption.APPEND);
      note("tick", job);
      Thread.sleep(100);
    }
    int right = 0;
    for (int number = 0; number < count; number++) if (waits.get(number).get().equals("" + number)) right++;
    return done(job, right);
  }

  static Object block(JobContext job) {
    try {
      return hold(job);
    } catch (InterruptedException ignored) {
      return block(job);
    }
  }

  static Object done(JobContext job, Object result) {
    note("done", job);
    return result;
  }

  static JobContext note(String event, JobContext job) {
    var line = event + " " + job.taskId() + " " + job.attempt() + "\n";
    try (var file = new java.io.FileOutputStream(options.effects, true)) {
      file.write(line.getBytes(StandardCharsets.UTF_8));
      return job;
    } catch (IOException error) {
      throw new UncheckedIOException(error);
    }
  }
}
