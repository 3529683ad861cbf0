import lts.JobContext;
import org.springframework.jdbc.core.JdbcTemplate;

/** The table by which the test judges the runners. It has no key, so repeated work shows. */
public record Rows(JdbcTemplate jdbc) {
  void insert(JobContext job, int number) {
    jdbc.update("insert into work values (?, ?)", job.taskId(), number);
  }

  /** Returns the number after the highest one of the task. */
  int next(JobContext job) {
    var query = "select coalesce(max(number), 0) + 1 from work where task = ?";
    return jdbc.queryForObject(query, Integer.class, job.taskId());
  }

  /** Blocks in JDBC for as long as the test holds its lock. */
  void awaitLock() {
    jdbc.execute("select pg_advisory_xact_lock_shared(1)");
  }
}
