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
        if (number == 3 && job.attempt() == 1) {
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
    insertAround(job, Interrupts::takeInterrupt);
    job.markDone();
  }

  /** Its work is complete, but nothing says so. */
  @LtsRunner("ignores") public void ignores(JobContext job) {
    insertAround(job, Interrupts::takeInterrupt);
  }

  /** Its checked exception must not commit the first rows. */
  @LtsRunner("halfway") @Transactional public void halfway(JobContext job) throws InterruptedException {
    for (int number = 1; number <= 5; number++) {
      if (number == 3 && job.attempt() == 1) {
        System.out.println("halfway waits");
        Thread.sleep(Long.MAX_VALUE);
      }
      rows.insert(job, number);
    }
  }

  /** The interrupt ends its query. */
  @LtsRunner("queries") public void queries(JobContext job) {
    insertAround(job, rows::awaitLock);
  }

  @LtsRunner("future") public Future<Void> future(JobContext job) {
    return CompletableFuture.runAsync(() -> {
      insertAround(job, rows::awaitLock);
      job.markDone();
    }, work -> new Thread(work).start());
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
      case "clears" -> takeInterrupt();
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

  private static void takeInterrupt() {
    while (!Thread.interrupted()) pause();
  }

  static void awaitFlag(Thread runner) {
    while (!runner.isInterrupted()) pause();
  }

  /** Unlike a sleep, this leaves the interrupt flag alone. */
  static void pause() {
    LockSupport.parkNanos(50_000_000);
  }
}
