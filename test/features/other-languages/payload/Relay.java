import java.math.BigDecimal;
import java.time.OffsetDateTime;
import lts.*;

/** Passes each payment on to Go. */
public class Relay {
  record Payment(BigDecimal total, OffsetDateTime at) {}

  public static void main(String[] args) throws InterruptedException {
    var client = new Client(args[0]);
    var next = JobType.of("go", "pay", Payment.class);
    var own = JobType.of("java", "pay", Payment.class);
    new Worker(client, "java").voidRunner(own, (payment, job) -> client.submit(next.job(payment))).start();
    Thread.currentThread().join();
  }
}
