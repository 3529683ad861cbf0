import java.util.concurrent.*;
import java.util.concurrent.locks.LockSupport;
import lts.*;
import lts.spring.*;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.transaction.annotation.Transactional;

/** Runners that insert the rows 1 to 5. In their first attempt they wait before row 3, until the worker interrupts them. */
public class Interrupts {
  @Autowired Rows rows;

  /** Returns early and without an error, in the style that the payload names. */
  @LtsRunner("leaves") public void leaves(String style, JobContext job) {
    try {
      for (int number = rows.next(job); number <= 5; number++) {
        if (number == 3 && job.task().getAttempt() == 1) {
          awaitStop(style, job);
          return;
        }
        rows.insert(job, number);
      }
    } catch (Exception error) {
      LoggerFactory.getLogger("shop").error("the batch has failed: {}", error.toString());
    }
  }

  @LtsRunner("marks-done") public void marksDone(JobContext job) {
    insertAround(job, () -> awaitFlag(Thread.currentThread()));
    job.markDone();
  }

  /** The library's own calls after the commit must not count as the runner's notice. */
  @LtsRunner("never-notices") @Transactional public void neverNotices(JobContext job) {
    job.save(1);
    insertAround(job, rows::awaitLock);
  }

  /** The JDK clears and restores the flag while it loads a class, waits without interruption, or reads the socket of a new connection. */
  @LtsRunner("uses-the-jdk") public void usesTheJdk(JobContext job) {
    insertAround(job, () -> {
      rows.awaitLock();
      new LoadedLate().run();
      CompletableFuture.runAsync(Interrupts::pause, work -> new Thread(work).start()).join();
    });
  }

  private static final class LoadedLate implements Runnable {
    @Override public void run() {}
  }

  @LtsRunner("future") public Future<Void> future(JobContext job) {
    return CompletableFuture.runAsync(() -> insertAround(job, rows::awaitLock), work -> new Thread(work).start());
  }

  private void insertAround(JobContext job, Runnable pause) {
    for (int number = 1; number <= 5; number++) {
      if (number == 3) pause.run();
      rows.insert(job, number);
    }
  }

  private static void awaitStop(String style, JobContext job) throws InterruptedException {
    var runner = Thread.currentThread();
    switch (style) {
      case "reads" -> awaitFlag(runner);
      case "reads-elsewhere" -> {
        var helper = new Thread(() -> awaitFlag(runner));
        helper.start();
        while (helper.isAlive()) pause();
      }
      case "clears" -> {
        while (!Thread.interrupted()) pause();
      }
      case "sleeps" -> Thread.sleep(Long.MAX_VALUE);
      case "takes" -> new LinkedBlockingQueue<String>().take();
      case "restores" -> {
        try {
          Thread.sleep(Long.MAX_VALUE);
        } catch (InterruptedException stop) {
          runner.interrupt();
        }
      }
      case "asks" -> {
        for (; ; pause()) job.throwIfStopped();
      }
      case "saves" -> {
        for (; ; pause()) job.save(3);
      }
      default -> throw new IllegalArgumentException(style);
    }
  }

  private static void awaitFlag(Thread runner) {
    while (!runner.isInterrupted()) pause();
  }

  /** Unlike a sleep, this leaves the interrupt flag alone. */
  static void pause() {
    LockSupport.parkNanos(50_000_000);
  }
}
