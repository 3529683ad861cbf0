package greeter;

import java.time.Duration;
import lts.*;
import lts.spring.*;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;

/** Submits a job, runs it, and prints its result. The arguments are those of Plain.java. */
@SpringBootApplication
public class Boot {
  public static void main(String[] args) {
    try (var context = SpringApplication.run(Boot.class, "--lts.gateway=" + args[0], "--lts.access=" + args[1],
        "--lts.group=" + args[2], "--lts.timeout=3m")) {
      var jobs = context.getBean(LtsJobs.class);
      var job = JobType.of(args[2], "greet", String.class).returns(String.class).job("Ada");
      System.out.println(jobs.submit(job).result(Duration.ofMinutes(3)));
    }
  }

  @LtsRunner("greet")
  String greet(String name) {
    return "hello " + name;
  }
}
