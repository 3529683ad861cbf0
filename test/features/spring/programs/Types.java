package depot;

import java.time.Duration;
import lts.JobType;

/** Constants in a package of the application, outside of any bean. */
public interface Types {
  JobType<Void, Void> SWEEP = JobType.of("sweep", Void.class).retries(1).retryDelay(Duration.ofMillis(1)).executionTimeout(Duration.ofHours(1));
  JobType<Void, Void> URGENT_SWEEP = SWEEP.priority(1);
  JobType<Void, Void> ANY_SWEEP = JobType.of("sweep", Void.class);
  JobType<Void, Void> FOREIGN_SWEEP = JobType.of("elsewhere", "sweep", Void.class).retries(7);
}
