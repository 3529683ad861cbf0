import static org.springframework.transaction.TransactionDefinition.*;

import java.time.Duration;
import java.util.*;
import lts.*;
import lts.spring.*;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.dao.DataAccessException;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.*;

/** Runners that insert pages in transactions. Their checkpoint is the number of the last page. */
public class Pages {
  public static class Service {
    @Autowired Rows rows;

    @Transactional public void insertAndSleep(JobContext job) {
      if (insertNext(rows, job) < 5) throw shortSleep();
    }
  }

  @Autowired Rows rows;
  @Autowired Service service;
  @Autowired TransactionTemplate template;
  @Autowired PlatformTransactionManager manager;

  @LtsRunner("no-transaction") public void noTransaction(JobContext job) {
    if (insertNext(rows, job) < 5) throw shortSleep();
  }

  @LtsRunner("sleeps-in-runner") @Transactional(rollbackFor = Exception.class) public void sleepsInRunner(JobContext job) {
    noTransaction(job);
  }

  @LtsRunner("sleeps-in-service") public void sleepsInService(JobContext job) {
    service.insertAndSleep(job);
  }

  @LtsRunner("sleeps-in-template") public void sleepsInTemplate(JobContext job) {
    template.executeWithoutResult(status -> noTransaction(job));
  }

  @LtsRunner("sleeps-after-own-template") public void sleepsAfterOwnTemplate(JobContext job) {
    if (new TransactionTemplate(manager).execute(status -> insertNext(rows, job)) < 5) throw shortSleep();
  }

  @LtsRunner("sleeps-in-own-template") public void sleepsInOwnTemplate(JobContext job) {
    new TransactionTemplate(manager).executeWithoutResult(status -> noTransaction(job));
  }

  @LtsRunner("sleep-rolls-back") @Transactional(rollbackFor = Sleep.class) public void sleepRollsBack(JobContext job) {
    noTransaction(job);
  }

  /** Its Sleep rolls back no write. */
  @LtsRunner("polls-in-own-template") public void pollsInOwnTemplate(JobContext job) {
    new TransactionTemplate(manager).executeWithoutResult(status -> {
      if (job.attempt() == 1) throw shortSleep();
      rows.insert(job, 1);
    });
  }

  @LtsRunner("locks-in-own-template") public void locksInOwnTemplate(JobContext job) {
    if (job.attempt() > 1) return;
    rows.insert(job, 1);
    new TransactionTemplate(manager).executeWithoutResult(status -> {
      rows.jdbc().queryForList("select number from work where task = ? for update", job.taskId());
      throw shortSleep();
    });
  }

  @LtsRunner("writes-in-own-template") public void writesInOwnTemplate(JobContext job) {
    new TransactionTemplate(manager).executeWithoutResult(status -> insertAndSleepOnce(job));
  }

  @LtsRunner("asks-for-rollback") public void asksForRollback(JobContext job) {
    new TransactionTemplate(manager).executeWithoutResult(status -> {
      if (job.attempt() == 1) status.setRollbackOnly();
      insertAndSleepOnce(job);
    });
  }

  @LtsRunner("declares-rollback") @Transactional(rollbackFor = Sleep.class) public void declaresRollback(JobContext job) {
    insertAndSleepOnce(job);
  }

  private void insertAndSleepOnce(JobContext job) {
    rows.insert(job, job.attempt());
    if (job.attempt() == 1) throw shortSleep();
  }

  @LtsRunner("fails-once") @Transactional public void failsOnce(JobContext job) {
    while (lastPage(job) < 5) failOnceAtPage3(job, insertNext(rows, job));
  }

  @LtsRunner("fails-once-in-page") @Transactional public void failsOnceInPage(JobContext job) {
    while (lastPage(job) < 5) inTransaction(PROPAGATION_REQUIRES_NEW, true, () -> failOnceAtPage3(job, insertNext(rows, job)));
  }

  /** The checkpoint of the inner transaction also stands for page 1, which the outer one rolls back. */
  @LtsRunner("inner-after-outer") @Transactional public int innerAfterOuter(JobContext job) {
    if (job.attempt() > 1) return lastPage(job);
    insertNext(rows, job);
    inTransaction(PROPAGATION_REQUIRES_NEW, true, () -> insertNext(rows, job));
    throw new IllegalStateException("the outer transaction fails");
  }

  /** Its first attempt goes on saving page 3 until a save throws. */
  @LtsRunner("deployed") @Transactional public void deployed(JobContext job) {
    while (lastPage(job) < 5) {
      if (insertNext(rows, job) != 3 || job.attempt() > 1) continue;
      System.out.println("deployed waits");
      for (; ; Interrupts.pause()) job.save(3);
    }
  }

  /** Prints the checkpoints that it reads. Its second attempt adds the stored one as a row. */
  @LtsRunner("reads-back") public void readsBack(JobContext job) {
    if (job.attempt() > 1) {
      rows.insert(job, lastPage(job));
      return;
    }
    var seen = new ArrayList<Integer>();
    Runnable saveNext = () -> {
      job.save(seen.size() + 1);
      seen.add(lastPage(job));
    };
    inTransaction(PROPAGATION_REQUIRED, true, saveNext);
    inTransaction(PROPAGATION_REQUIRED, false, saveNext);
    seen.add(lastPage(job));
    inTransaction(PROPAGATION_REQUIRED, true, () -> {
      saveNext.run();
      inTransaction(PROPAGATION_NESTED, true, saveNext);
      inTransaction(PROPAGATION_NESTED, false, saveNext);
      seen.add(lastPage(job));
    });
    System.out.println("checkpoints " + seen);
    throw new IllegalStateException("the next attempt reads the stored checkpoint");
  }

  @LtsRunner("saves-now") @Transactional public int savesNow(JobContext job) {
    if (job.attempt() > 1) return lastPage(job);
    rows.insert(job, 1);
    job.saveNow(1);
    throw new IllegalStateException("the transaction fails");
  }

  /** PostgreSQL answers the commit of a transaction with a failed statement by a rollback, and reports no error. */
  @LtsRunner("sleeps-after-sql-error") @Transactional public void sleepsAfterSqlError(JobContext job) {
    while (lastPage(job) < 5) {
      if (insertNext(rows, job) != 3 || job.attempt() > 1) continue;
      try {
        rows.jdbc().execute("select 1 / 0");
      } catch (DataAccessException error) {
        throw shortSleep();
      }
    }
  }

  /** Saves each page when its transaction has committed. In the first attempt, the interrupt comes before the save of page 3. */
  @LtsRunner("saves-after-commit") public void savesAfterCommit(JobContext job) {
    while (lastPage(job) < 5) {
      int page = lastPage(job) + 1;
      template.executeWithoutResult(status -> {
        rows.insert(job, page);
        TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {
          @Override public void afterCommit() {
            if (page == 3 && job.attempt() == 1) Interrupts.awaitFlag(Thread.currentThread());
            job.save(page);
          }
        });
      });
    }
  }

  @LtsRunner("refused-save") @Transactional public void refusedSave(JobContext job) {
    rows.insert(job, 1);
    job.save(Application.REFUSED_CHECKPOINT);
    throw shortSleep();
  }

  private void inTransaction(int propagation, boolean commits, Runnable work) {
    var own = new TransactionTemplate(manager);
    own.setPropagationBehavior(propagation);
    own.executeWithoutResult(status -> {
      work.run();
      if (!commits) status.setRollbackOnly();
    });
  }

  private static void failOnceAtPage3(JobContext job, int page) {
    if (page == 3 && job.attempt() == 1) throw new IllegalStateException("page 3 fails");
  }

  private static int insertNext(Rows rows, JobContext job) {
    int page = lastPage(job) + 1;
    rows.insert(job, page);
    job.save(page);
    return page;
  }

  private static int lastPage(JobContext job) {
    return job.checkpoint(Integer.class).orElse(0);
  }

  private static Sleep shortSleep() {
    return new Sleep(Duration.ofMillis(1));
  }
}
