import com.google.gson.JsonElement;
import com.google.gson.JsonParser;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import javax.sql.DataSource;
import lts.*;
import lts.proto.Job;
import lts.proto.RetryLaw;
import lts.spring.*;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.transaction.IllegalTransactionStateException;
import org.springframework.transaction.support.TransactionTemplate;

/** Submits jobs in transactions of JDBC. */
public record Submits(LtsJobs jobs, TransactionTemplate transaction, DataSource source, Rows rows) {
  static final JobType<Integer, Void> NOTE = JobType.of("note", Integer.class).with(job -> job.param("customer", "阿达")
      .with(fields -> fields.getRetryPolicyBuilder().setLaw(RetryLaw.RETRY_LAW_LIST).addDelays(5).addDelays(7)));

  @LtsRunner("note") public void note(Integer number, JobContext job) {
    rows.insert(job, number);
  }

  /** Returns the verdict on each case of a field, and then those on three wrong calls. */
  @LtsRunner("submits") public List<String> submits(JobContext job) {
    var verdicts = new ArrayList<String>();
    for (var each : JsonParser.parseString(job.text()).getAsJsonArray()) {
      var named = withField(each.getAsJsonArray().get(0).getAsString(), each.getAsJsonArray().get(1));
      verdicts.add(verdictOf(() -> transaction.execute(status -> jobs.submitInTransaction(named))));
    }
    var large = NOTE.job(0).payload(new byte[(1 << 20) + 1]);
    var other = new DriverManagerDataSource(((DriverManagerDataSource) source).getUrl());
    verdicts.add(verdictOf(() -> transaction.execute(status -> jobs.submitInTransaction(large))));
    verdicts.add(verdictOf(() -> jobs.submitInTransaction(NOTE.job(0))));
    verdicts.add(verdictOf(() -> transaction.execute(status -> jobs.submitInTransaction(other, NOTE.job(0)))));

    transaction.executeWithoutResult(status -> {
      jobs.submitInTransaction(NOTE.job(1).taskId("订单1"));
      status.setRollbackOnly();
    });
    var run = transaction.execute(status -> {
      // A query on another database must not attract the job.
      new JdbcTemplate(other).execute("select 1");
      return jobs.submitInTransaction(NOTE.job(2).taskId("订单1"));
    });
    try {
      run.await(Duration.ofSeconds(1));
    } catch (LtsException error) {
      System.out.println("before the relay: " + error.reason());
    }
    run.await(Duration.ofMinutes(3));
    return verdicts;
  }

  private static NewJob<?> withField(String name, JsonElement value) {
    var field = Job.getDescriptor().findFieldByName(name);
    Object typed = switch (field.getJavaType()) {
      case INT -> value.getAsInt();
      case LONG -> value.getAsLong();
      default -> value.getAsString();
    };
    return NewJob.of("names", "names").with(fields -> fields.setField(field, typed));
  }

  private static String verdictOf(Runnable submit) {
    try {
      submit.run();
      return "ok";
    } catch (LtsException error) {
      return error.getMessage().replaceAll("(?s)INVALID_ARGUMENT: (.*?) is .*", "$1");
    } catch (IllegalTransactionStateException error) {
      return error.getMessage();
    }
  }
}
