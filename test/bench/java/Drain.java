import java.util.Scanner;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicLong;
import lts.*;

/** For each line "GROUP JOBS SLOTS", drains that queue, and prints the starts and the nanoseconds from the first to the last. */
public class Drain {
  public static void main(String[] args) throws InterruptedException {
    try (var client = new Client(args[0])) {
      for (var words = new Scanner(System.in); words.hasNext(); ) {
        var worker = new Worker(client, words.next());
        var left = new CountDownLatch(words.nextInt());
        var starts = new AtomicLong();
        var firstAt = new AtomicLong();
        worker.slots(words.nextInt()).voidRunner(JobType.of("default", Void.class), (none, job) -> {
          if (starts.getAndIncrement() == 0) firstAt.set(System.nanoTime());
          left.countDown();
        }).start();
        left.await();
        long nanos = System.nanoTime() - firstAt.get();
        worker.close();
        System.out.println(starts + " " + nanos);
      }
    }
  }
}
