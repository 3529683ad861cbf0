import java.math.BigDecimal;
import java.time.*;
import java.util.*;
import java.util.concurrent.*;
import java.util.concurrent.atomic.AtomicBoolean;
import lts.*;

/** Runs durable runners on a test server, and prints for each its end and its effects. */
public class DurableCases {
  record Receipt(long id, BigDecimal total, Instant at) {}

  interface Code {
    Object run(JobContext job) throws Exception;
  }

  static final Duration WEEK = Duration.ofDays(7);
  static final StepOptions ONCE = new StepOptions().retries(0);
  static final JobType<String, Object> DURABLE = JobType.of("durable", "durable", String.class).returns(Object.class);
  static final JobType<String, Object> PLAIN = JobType.of("durable", "plain", String.class).returns(Object.class);
  static final Map<String, Code> codes = new ConcurrentHashMap<>();
  static final Queue<String> effects = new ConcurrentLinkedQueue<>();
  static final ExecutorService pool = Executors.newCachedThreadPool();
  static TestServer lts;

  public static void main(String[] args) throws Exception {
    try (var server = TestServer.start().busyTimeout(Duration.ofMinutes(3))) {
      lts = server;
      new Worker(server.client(), "durable")
          .around(DurableCases::noteErrors)
          .durableRunner(DURABLE, (name, job) -> codes.get(name).run(job))
          .runner(PLAIN, (name, job) -> codes.get(name).run(job))
          .start();
      results();
      suspensions();
      retries();
      hungStep();
      threads();
      mistakes();
      parts();
    } finally {
      pool.shutdownNow();
    }
  }

  static Object noteErrors(JobContext job, Runner next) throws Exception {
    try {
      return next.run(job);
    } catch (Exception error) {
      effects.add("hook " + error.getClass().getSimpleName());
      throw error;
    }
  }

  static void results() {
    var receipt = new Receipt(Long.MAX_VALUE, new BigDecimal("0.10"), Instant.EPOCH);
    play("typed", job -> {
      List<Receipt> all = job.step("list", new ResultType<List<Receipt>>() {}, key -> List.of(receipt));
      effects.add(all.get(0).equals(receipt) + " " + job.step("none", Receipt.class, key -> null));
      job.sleep("week", job.step("due", Instant.class, key -> job.now().plus(WEEK)));
      return all.get(0).id();
    });
    play("pages", job -> {
      int letters = 0;
      for (var name : List.of("a", "b", "c", "d", "e"))
        letters += job.step(name, String.class, key -> effects.add(name) ? name.repeat(1_000_000) : "").length();
      return sleep(job) + " " + letters;
    });
    play("unwritable", job -> refunding(job, () -> job.step("mean", Double.class, key -> effects.add("mean") ? Double.NaN : 0)));
    play("unreadable", job -> refunding(job, () -> {
      if (job.attempt() > 1) return job.step("charge", Receipt.class, key -> receipt);
      job.step("charge", String.class, key -> "paid");
      return sleep(job);
    }));
    var run = start("messages", job -> job.waitFor("start", "go").name() + " " + job.receive("paid", "receipt").value(Receipt.class).id());
    run.send("receipt", receipt);
    run.signal("go");
    report("messages", run);
  }

  static void suspensions() {
    play("in-future", job -> refunding(job, () -> CompletableFuture.supplyAsync(() -> sleep(job), pool).join()));
    play("in-executor", job -> refunding(job, () -> pool.submit(() -> sleep(job)).get()));
    play("in-reflection", job -> refunding(job, () -> DurableCases.class.getDeclaredMethod("sleep", JobContext.class).invoke(null, job)));
    play("returned-future", job -> CompletableFuture.supplyAsync(() -> sleep(job), pool));
    play("swallowed", job -> {
      try {
        return sleep(job);
      } catch (Throwable anything) {
        job.markDone();
        return "too early";
      }
    });
  }

  static void retries() {
    var began = lts.now();
    var errors = new ArrayDeque<>(List.of(new Sleep(Duration.ofMinutes(10)), new RetryLater(Duration.ofMinutes(20), "busy")));
    play("retries", job -> {
      job.stepDefaults(new StepOptions().retries(9).backoff(Duration.ofMinutes(1), Duration.ofHours(1)));
      try {
        job.step("ask", new StepOptions().retries(2), key -> {
          effects.add("" + Duration.between(began, job.now()).toMinutes());
          throw errors.isEmpty() ? new java.io.IOException("down") : errors.remove();
        });
        return "answered";
      } catch (StepFailedException error) {
        return error.step() + " " + error.errorType();
      }
    });
    play("late", job -> {
      var brief = ONCE.executionTimeout(Duration.ofMillis(1));
      job.step("complete", brief, key -> {
        while (!Thread.currentThread().isInterrupted()) Thread.onSpinWait();
        job.markDone();
      });
      effects.add("interrupted " + Thread.currentThread().isInterrupted());
      job.step("polls", brief, key -> {
        while (true) job.throwIfStopped();
      });
      return null;
    });
  }

  static void hungStep() throws InterruptedException {
    var type = JobType.of("impatient", "charge", String.class).returns(Object.class).retries(1);
    var bank = new CompletableFuture<String>();
    var returned = new CountDownLatch(1);
    try (var worker = new Worker(lts.client(), "impatient").stopWait(Duration.ofMillis(200))) {
      worker.durableRunner(type, (none, job) -> {
        try {
          return refunding(job, () -> job.step("charge", String.class, ONCE.executionTimeout(Duration.ofMillis(1)), key -> bank.join()));
        } finally {
          returned.countDown();
        }
      }).start();
      try {
        lts.client().submit(type.job("")).result(Duration.ofMinutes(3));
      } catch (JobFailedException failure) {
        bank.complete("paid");
        returned.await();
        System.out.println("> hung " + effects + " " + failure.getMessage());
      }
    }
  }

  static void threads() {
    play("cancelled-sibling", job -> {
      var began = new CountDownLatch(1);
      var sibling = new FutureTask<>(() -> job.step("slow", String.class, ONCE, key -> {
        began.countDown();
        if (job.attempt() == 1) Thread.sleep(Long.MAX_VALUE);
        return "ran again";
      }));
      var thread = new Thread(sibling);
      thread.start();
      if (job.attempt() > 1) return refunding(job, sibling::get);
      began.await();
      sibling.cancel(true);
      thread.join();
      return sleep(job);
    });
    play("past-due", job -> refunding(job, () -> {
      job.sleep("overdue", Duration.ofDays(-1));
      return "woke";
    }));
    play("beside-sleep", job -> {
      var began = new CountDownLatch(job.attempt() == 1 ? 1 : 0);
      var slept = new CountDownLatch(1);
      var charge = pool.submit(() -> job.step("charge", key -> {
        began.countDown();
        slept.await();
        effects.add("charge");
      }));
      began.await();
      try {
        sleep(job);
      } finally {
        slept.countDown();
      }
      return charge.get();
    });
    // After a retry of the job, all stored steps are required. The new step comes first, and must let the other thread replay.
    codes.put("replay-order", job -> {
      if (job.attempt() == 1) throw new IllegalStateException(job.step("old", String.class, key -> "stored"));
      var branch = new FutureTask<>(() -> job.step("new", String.class, key -> "new"));
      var thread = new Thread(branch);
      thread.start();
      while (thread.isAlive() && thread.getState() != Thread.State.TIMED_WAITING) Thread.onSpinWait();
      return job.step("old", String.class, key -> "repeated") + " " + branch.get();
    });
    report("replay-order", lts.client().submit(DURABLE.retries(1).job("replay-order")));
  }

  static void mistakes() {
    play("saves", job -> refunding(job, () -> {
      job.save(1);
      return null;
    }));
    play("half-name", job -> {
      try {
        return job.step("👍".substring(0, 1), Boolean.class, key -> effects.add("ran"));
      } catch (StepFailedException error) {
        return sleep(job) + " " + error.code();
      }
    });
    codes.put("not-durable", DurableCases::sleep);
    report("not-durable", lts.client().submit(PLAIN.job("not-durable")));
  }

  static void parts() {
    var isBroken = new AtomicBoolean(true);
    codes.put("sleeper", DurableCases::sleep);
    codes.put("mail", job -> effects.add("mail"));
    codes.put("ship", job -> {
      effects.add("ship");
      if (isBroken.getAndSet(false)) throw new DoNotRetry("no stock");
      return true;
    });
    play("durable-part", job -> job.runParts("naps", List.of(DURABLE.part("nap", "sleeper"))).results(Object.class));
    var run = start("failed-part", job -> {
      job.step("charge", key -> effects.add("charge"));
      job.runParts("orders (EU)", List.of(PLAIN.part("mail", "mail"), PLAIN.part("ship", "ship")), 1).requireSuccess();
      return job.step("close", String.class, key -> "closed");
    });
    report("failed-part", run);
    report("repaired-part", run.retry());
    codes.put("slow-mail", job -> sleep(job) + effects.add("mail"));
    var broken = java.util.stream.Stream.of("first", "").map(name -> DURABLE.part(name, "slow-mail"));
    play("broken-source", job -> refunding(job, () -> job.runParts("mails", broken, 1)));
    var mails = List.of(PLAIN.part("mail", "mail"));
    play("parts-in-step", job -> job.step("outer", Integer.class, key -> job.runParts("mails", mails).failed()));
    var naps = List.of(DURABLE.part("nap", "sleeper"));
    var withdrawn = start("cancelled-batch", job -> refunding(job, () -> job.runParts("naps", naps).requireSuccess()));
    lts.settle();
    withdrawn.cancel();
    report("cancelled-batch", withdrawn);
  }

  static String sleep(JobContext job) {
    job.sleep("week", WEEK);
    return "woke";
  }

  static Object refunding(JobContext job, Callable<Object> work) {
    try {
      return work.call();
    } catch (Exception error) {
      job.step("refund", key -> effects.add("refund"));
      return "refunded";
    }
  }

  static Run<?> start(String name, Code code) {
    codes.put(name, code);
    return lts.client().submit(DURABLE.job(name).taskId(name));
  }

  static void play(String name, Code code) {
    report(name, start(name, code));
  }

  static void report(String name, Run<?> run) {
    lts.advance(WEEK.plusDays(1));
    var info = run.info();
    System.out.println("> " + name + " " + info.state() + " " + effects + " " + info.message().lines().findFirst().orElse(""));
    effects.clear();
  }
}
