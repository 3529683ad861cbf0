import java.time.*;
import java.util.*;
import java.util.concurrent.*;
import java.util.stream.IntStream;
import lts.*;

/** Uses the typed API on a test server, without a class of the contract, and prints the effects of its jobs. */
public class ApiCases {
  record Receipt(String order, int cents) {}

  static final Duration PATIENT = Duration.ofMinutes(3);
  static final Instant START = Instant.parse("2030-01-01T00:00:00Z");
  static final JobType<String, Void> NOTE = JobType.of("api", "note", String.class);
  static final JobType<Void, Void> FLAKY = JobType.of("api", "flaky", Void.class).retries(3).backoff(minutes(1), minutes(3));
  static final JobType<String, Receipt> PAY = JobType.of("api", "pay", String.class).returns(Receipt.class);
  static final JobType<String, Void> HOLD = JobType.of("api", "hold", String.class).key(name -> name.substring(0, 1));
  static final JobType<String, Void> NAP = JobType.of("api", "nap", String.class);
  static final JobType<Void, Map<String, List<UUID>>> FIND = JobType.of("api", "find", Void.class).returns(new ResultType<Map<String, List<UUID>>>() {});
  static final JobType<UUID, Receipt> LOAD = JobType.of("api", "load", UUID.class).returns(Receipt.class).retries(1).retryDelay(minutes(5));
  static final JobType<UUID, Void> BANK = JobType.of("api", "bank", UUID.class).key("bank");
  static final JobType<Receipt[], String> SUM = JobType.of("api", "sum", Receipt[].class).returns(String.class);
  static final JobType<Integer, List<Integer>> FAN = JobType.of("api", "fan", Integer.class).returns(new ResultType<List<Integer>>() {});
  static final JobType<Integer, Integer> SQUARE = JobType.of("api", "square", Integer.class).returns(Integer.class).retries(1).retryDelay(minutes(1));
  static final JobType<Boolean, Long> FLOW = JobType.of("api", "flow", Boolean.class).returns(Long.class);

  static final Queue<String> effects = new ConcurrentLinkedQueue<>();
  static final Semaphore releases = new Semaphore(0);
  static TestServer lts;
  static Client client;

  public static void main(String[] args) throws Exception {
    try (var server = TestServer.start().busyTimeout(PATIENT)) {
      lts = server;
      client = server.client();
      for (var play : List.<Callable<?>>of(ApiCases::options, ApiCases::runs, ApiCases::limits, ApiCases::schedules, ApiCases::overlaps,
          ApiCases::pieces, ApiCases::furtherLimits, ApiCases::waits, ApiCases::attempts, ApiCases::busyCores)) {
        lts.reset(START, null);
        try (var worker = worker().start()) {
          play.call();
        }
      }
    }
  }

  static Worker worker() {
    return new Worker(client, "api").grace(Duration.ZERO)
        .voidRunner(NOTE, (text, job) -> note(text, job))
        .voidRunner(FLAKY, (none, job) -> {
          if (job.attempt() == 1) throw new Sleep(minutes(10));
          note(job.attempt() + "/" + job.retriesUsed() + "/" + job.retriesLeft(), job);
          throw new IllegalStateException("down");
        })
        .runner(PAY, (order, job) -> job.signal("paid", Receipt.class).orElseThrow(() -> new Sleep(Duration.ofDays(3))))
        .voidRunner(HOLD, (name, job) -> {
          job.progress(0.25, "holding " + name);
          effects.add(name);
          releases.acquire();
        })
        .voidRunner(NAP, (text, job) -> {
          if (job.attempt() == 1) throw new Sleep(minutes(90));
          note(text, job);
        })
        .runner(FIND, (none, job) -> Map.of("ids", List.of(new UUID(0, 7), new UUID(0, 9))))
        .runner(LOAD, (id, job) -> {
          if (job.retriesUsed() == 0) throw new IllegalStateException("not yet");
          return new Receipt("o", (int) id.getLeastSignificantBits());
        })
        .voidRunner(BANK, (id, job) -> note("bank", job))
        .runner(SUM, (receipts, job) -> receipts[0].cents * 10 + receipts[1].cents + " of " + job.input("load", Receipt[].class).get().length)
        .runner(FAN, (count, job) -> job.runParts("squares", IntStream.rangeClosed(1, count).mapToObj(n -> SQUARE.part("n" + n, n)), 2)
            .results(Integer.class))
        .runner(SQUARE, (n, job) -> {
          note("n" + n, job);
          if (n == 5) throw new DoNotRetry("too large");
          if (n <= 2 && job.retriesUsed() == 0) throw new IllegalStateException("not yet");
          return n * n;
        })
        .runner(FLOW, ApiCases::flow);
  }

  static Object options() {
    var flaky = submit(FLAKY.job());
    for (var text : List.of("first", "second", "last")) {
      submit(NOTE.job(text).taskId("debounced").debounce(minutes(2), minutes(3)));
      lts.advance(minutes(1));
    }
    lts.advance(minutes(60));
    print("backoff", takeEffects(), flaky.state(), flaky.info().retriesUsed());
    client.limits("api").setGroup(JobLimit.paused(true), JobLimit.maxRunning(1));
    client.submitMany(List.of(NOTE.job("late").priority(200), NOTE.job("usual"), NOTE.job("urgent").priority(1)));
    client.limits("api").setGroup(JobLimit.paused(false));
    lts.settle();
    return print("priority", takeEffects());
  }

  static Object runs() {
    var ends = new ConcurrentLinkedQueue<String>();
    try (var receiver = client.listen("web", end -> ends.add(end.type() + " " + (end.is(PAY) ? end.payload(PAY) + " " + end.result(PAY) : end.state())))) {
      var id = submit(PAY.job("A-7").feedbackTo("web")).id();
      var waiting = submit(NOTE.job("never").taskId("close").delay(Duration.ofDays(3)).feedbackTo("web"));
      var again = submit(NOTE.job("never").taskId("close").delay(Duration.ofDays(3)));
      print("duplicate", waiting.isDuplicate(), again.isDuplicate(), again.id().equals(waiting.id()), waiting.info().dueAt());
      lts.settle();
      client.run(id).signal("paid", new Receipt("A-7", 990));
      print("result", client.run(id).as(PAY).result(PATIENT), client.run(id).info().progress());
      lts.settle();
      print("cancel", client.runOfTask("api", "close").get().cancel(), waiting.cancel(), client.runOfTask("api", "none").isPresent());
      lts.advance(Duration.ofDays(4));
      try {
        waiting.await(PATIENT);
      } catch (JobFailedException error) {
        print("failure", error.info().state(), takeEffects());
      }
      return print("ends", ends);
    }
  }

  static Object limits() throws InterruptedException {
    client.limits("api").setGroup(JobLimit.keyMaxRunning(1));
    client.limits("api").setKey("b", JobLimit.maxRunning(2));
    var runs = List.of("a1", "a2", "b1", "b2", "b3").stream().map(name -> submit(HOLD.job(name))).toList();
    while (effects.size() < 3 || runs.get(0).info().progress() == 0) Thread.sleep(20);
    print("keys", new TreeSet<>(takeEffects()), runs.get(0).info().progress(), runs.get(0).info().progressText());
    client.limits("api").setGroup(JobLimit.keyMaxRunning(JobLimit.NONE));
    while (effects.isEmpty()) Thread.sleep(20);
    print("unlimited", takeEffects());
    releases.release(5);
    lts.settle();
    takeEffects();
    var slow = submit(HOLD.job("slow").executionTimeout(minutes(5)));
    while (effects.isEmpty()) Thread.sleep(20);
    lts.advanceWhileRunning(minutes(6));
    lts.settle();
    print("timeout", slow.state(), takeEffects());
    try {
      client.submitMany(List.of(NOTE.job("good"), NOTE.job("bad").retries(-1)));
    } catch (BatchFailedException error) {
      lts.settle();
      print("many", error.failedIndexes(), takeEffects());
    }
    return null;
  }

  static Object furtherLimits() {
    var limits = client.limits("api");
    limits.setGroup(JobLimit.keyStartsPerSecond(0.01));
    submit(NewJob.workflow("api", FIND.step("find"), BANK.step("each").forEach("find", "ids")));
    submit(NOTE.job("other").key("other"));
    lts.advance(minutes(10));
    print("key-rate", takeEffects().stream().sorted().toList());
    try {
      HOLD.step("each");
    } catch (IllegalArgumentException error) {
      print("computed-key", error.getMessage().contains("constant key"));
    }
    try {
      worker().onCancel(JobType.of("api", "unhandled", String.class), (text, ended, job) -> {}).start();
    } catch (IllegalStateException error) {
      print("lone-handler", error.getMessage().contains("but not its runner"));
    }
    limits.setGroup(JobLimit.keyStartsPerSecond(JobLimit.NONE), JobLimit.keyInOrder(true));
    submit(LOAD.job(new UUID(0, 7)).key("a"));
    submit(NOTE.job("after the retry").key("a"));
    lts.advance(minutes(10));
    print("in-order", takeEffects());
    limits.setGroup(JobLimit.startsPerSecond(10), JobLimit.evenStarts(true));
    lts.advance(minutes(1));
    client.submitMany(Collections.nCopies(5, NOTE.job("even")));
    lts.advance(Duration.ofMillis(250));
    print("even", takeEffects().size());
    lts.advance(minutes(1));
    limits.setGroup(JobLimit.backlog(1));
    submit(NOTE.job("waits").delay(minutes(1)));
    try {
      client.withTimeout(Duration.ofSeconds(2)).submit(NOTE.job("refused"));
    } catch (LtsException error) {
      takeEffects();
      lts.advance(minutes(1));
      print("backlog", takeEffects());
    }
    return null;
  }

  static Object overlaps() {
    lts.advance(minutes(1));
    for (var policy : Overlap.values())
      client.schedules("api").put(NAP.job(policy.name()).taskId(policy.name()).cron("0 * * * *", ZoneOffset.UTC).overlap(policy));
    lts.advance(minutes(274));
    return print("overlap", new TreeSet<>(takeEffects()));
  }

  static Object schedules() {
    var schedules = client.schedules("api");
    var hourly = NOTE.job("tick").taskId("hourly").cron("0 * * * *", ZoneOffset.UTC).title("Every hour");
    lts.advance(minutes(30));
    print("put", schedules.put(hourly), schedules.put(hourly), schedules.get("hourly").get());
    lts.advance(minutes(60));
    schedules.suspend("hourly");
    lts.advance(minutes(120));
    schedules.trigger("hourly", "by hand").await(PATIENT);
    schedules.resume("hourly");
    lts.advance(minutes(60));
    print("delete", schedules.delete("hourly"), schedules.delete("hourly"), schedules.get("hourly").isPresent());
    lts.advance(minutes(120));
    schedules.put(hourly);
    lts.advance(minutes(60));
    return print("fires", takeEffects());
  }

  static Object pieces() {
    var workflow = submit(NewJob.workflow("api",
        FIND.step("find"), LOAD.step("load").forEach("find", "ids").maxParallel(1), SUM.step("sum").input("load")));
    var handled = submit(NewJob.workflow("api", FLOW.step("stuck", false), NOTE.step("undo", "undone").afterFailure("stuck")));
    lts.settle();
    submit(NewJob.workflow("api", NOTE.step("last", "went on").after("broken"), SUM.step("broken", new Receipt[0]).optional()));
    lts.advance(minutes(10));
    print("workflow", workflow.result(PATIENT), handled.state(), takeEffects());
    var fan = submit(FAN.job(4));
    lts.advance(minutes(1));
    print("parts", fan.result(PATIENT), fan.info().parts(), new TreeSet<>(takeEffects()));
    var failed = submit(FAN.job(5));
    lts.advance(minutes(1));
    print("failed-part", failed.state(), failed.info().message());
    takeEffects();
    return print("dataflow", submit(FLOW.job(true)).result(PATIENT), takeEffects());
  }

  static Object waits() {
    var day = Duration.ofDays(1);
    var workflow = NewJob.workflow("api",
        SQUARE.step("price", 4),
        JobStep.approval("review", day, "Ship it?").when("price", StepCondition.above("", 10)),
        NOTE.step("cheap", "cheap").when("price", StepCondition.below("", 10)),
        JobStep.waitFor("paid", minutes(30), "paid").succeedOnTimeout().after("review"),
        NOTE.step("ship", "ship").after("cheap", "paid").any(),
        NOTE.step("refund", "refund").onAnyFailure().undoes());
    var approved = submit(workflow);
    var rejected = submit(workflow);
    lts.advance(minutes(5));
    approved.approve("review", "fine");
    rejected.reject("review", "fraud");
    lts.advance(minutes(60));
    print("approvals", approved.state(), rejected.state(), takeEffects());
    var all = client.runs("api");
    var failed = all.states(JobState.FAILED).since(START.plus(minutes(5)));
    print("filter", all.list().count(), failed.list().map(ListedRun::run).toList().equals(List.of(rejected)),
        failed.before(START.plus(minutes(5)).plusMillis(1)).text("no such text").list().count(), all.before(START).list().count());
    try {
      client.run(submit(SQUARE.job(3)).id()).as(FLOW).result(PATIENT);
    } catch (IllegalArgumentException error) {
      print("other-type", error.getMessage().endsWith("has the type square, not flow"), takeEffects());
    }
    return null;
  }

  /** Runners compute on all cores until a further job has run. Only on a virtual thread would an interrupt end its queries. */
  static Object busyCores() throws InterruptedException {
    int cores = Runtime.getRuntime().availableProcessors();
    var compute = JobType.of("busy", "compute", Void.class);
    var quick = JobType.of("busy", "quick", Void.class);
    var computing = new CountDownLatch(cores);
    var hasRun = new CountDownLatch(1);
    var quickThread = new CompletableFuture<Thread>();
    var worker = new Worker(client, "busy").slots(cores + 1)
        .voidRunner(compute, (none, job) -> {
          computing.countDown();
          while (hasRun.getCount() > 0) Thread.onSpinWait();
        })
        .voidRunner(quick, (none, job) -> quickThread.complete(Thread.currentThread()))
        .start();
    try (worker) {
      client.submitMany(Collections.nCopies(cores, compute.job(null)));
      computing.await();
      client.submit(quick.job(null));
      var thread = quickThread.completeOnTimeout(null, 1, TimeUnit.MINUTES).join();
      print("beside-computing", thread != null && thread.isVirtual());
      hasRun.countDown();
    }
    return null;
  }

  static Object attempts() throws InterruptedException {
    var tenant = new InheritableThreadLocal<String>();
    var act = JobType.of("hooked", "act", String.class).retries(1).retryDelay(minutes(1));
    var pay = JobType.of("hooked", "pay", Void.class);
    new Worker(client, "hooked").slots(1)
        .around(Hook.onError((job, error) -> {
          effects.add(error.getClass().getSimpleName() + "<" + error.getCause());
          throw new IllegalStateException("the reporter is down");
        }))
        .voidRunner(act, (action, job) -> {
          if (action.equals("tenant")) effects.add(Thread.currentThread().isVirtual() + " " + tenant.get());
          tenant.set("acme");
          if (action.equals("sleep") && job.attempt() == 1) throw new Sleep(minutes(1));
          if (action.equals("refuse")) throw new DoNotRetry("never");
          if (action.equals("hold")) {
            releases.release();
            Thread.sleep(PATIENT);
          }
        })
        .durableVoidRunner(pay, (none, job) -> {
          job.sleep("nap", minutes(1));
          job.step("pay", new StepOptions().retries(0), key -> {
            throw new java.io.IOException("bank");
          });
        })
        .start();
    client.submitMany(Collections.nCopies(3, act.job("tenant")));
    lts.settle();
    print("threads", takeEffects());
    releases.drainPermits();
    var held = submit(act.job("hold"));
    releases.acquire();
    held.cancel();
    var runs = client.submitMany(List.of(act.job("sleep"), act.job("refuse"), pay.job()));
    lts.advance(minutes(5));
    return print("errors", held.state(), runs.stream().map(Run::state).toList(), takeEffects());
  }

  /** Processes five items in batches of two. Unless {@code marks}, they stay open. */
  static long flow(boolean marks, JobContext job) throws Exception {
    var open = new TreeSet<>(List.of(1, 2, 3, 4, 5));
    return Dataflow.of(() -> new ArrayList<>(open.stream().limit(2).toList()), items -> {
      Collections.sort(items);
      effects.add(items.toString());
      if (marks) open.removeAll(items);
    }).key(item -> item).run(job);
  }

  static <R> Run<R> submit(NewJob<R> job) {
    return client.submit(job);
  }

  static void note(String text, JobContext job) {
    effects.add(text + "@" + Duration.between(START, job.now()).toMinutes());
  }

  static List<String> takeEffects() {
    var taken = new ArrayList<String>();
    while (!effects.isEmpty()) taken.add(effects.remove());
    return taken;
  }

  static Duration minutes(int count) {
    return Duration.ofMinutes(count);
  }

  static Object print(String name, Object... values) {
    System.out.println("> " + name + " " + String.join(" ", Arrays.stream(values).map(String::valueOf).toList()));
    return null;
  }
}
