import java.time.Duration;
import lts.*;
import lts.spring.*;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.TransactionTemplate;

/** Durable runners with transactions inside and around their steps. The row 9 is a refund. */
public class Steps {
  public static class Ledger {
    @Autowired Rows rows;

    @Transactional public int book(JobContext job, int number, boolean fails) {
      rows.insert(job, number);
      if (fails) throw new IllegalStateException("rolled back");
      return number;
    }
  }

  static final Duration MOMENT = Duration.ofMillis(200);

  @Autowired Rows rows;
  @Autowired Ledger ledger;
  @Autowired TransactionTemplate template;

  @LtsRunner(value = "transactions-in-steps", durable = true) public void transactionsInSteps(JobContext job) {
    int first = job.step("first", Integer.class, key -> ledger.book(job, 1, false));
    job.step("flaky", new StepOptions().retryDelay(MOMENT), key -> ledger.book(job, first + 1, job.attempt() == 1));
    job.sleep("nap", MOMENT);
    job.step("last", key -> template.executeWithoutResult(status -> rows.insert(job, 3)));
  }

  /** The suspension passes Spring's interceptor, which opens no transaction here. */
  @LtsRunner(value = "durable-behind-proxy", durable = true) @Transactional(propagation = Propagation.NOT_SUPPORTED)
  public void behindProxy(JobContext job) {
    job.step("first", key -> ledger.book(job, 1, false));
    job.sleep("nap", MOMENT);
    job.step("last", key -> ledger.book(job, 2, false));
  }

  @LtsRunner(value = "step-in-transaction", durable = true) @Transactional public void stepInTransaction(JobContext job) {
    rows.insert(job, 1);
    job.step("charge", key -> rows.insert(job, 2));
  }

  @LtsRunner(value = "sleep-in-transaction", durable = true) public void sleepInTransaction(JobContext job) {
    try {
      template.executeWithoutResult(status -> {
        rows.insert(job, 1);
        job.sleep("nap", MOMENT);
      });
    } catch (Throwable anything) {
      job.step("refund", key -> rows.insert(job, 9));
    }
  }
}
