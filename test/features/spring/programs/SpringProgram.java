import com.google.gson.Gson;
import java.nio.charset.StandardCharsets;
import java.util.HexFormat;
import java.util.Objects;
import lts.*;
import lts.spring.*;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.context.annotation.Bean;

/** The test program of the conformance suite on the starter. Its actions are those of java/programs/TestProgram.java. */
@ImportAutoConfiguration(LtsAutoConfiguration.class)
public class SpringProgram {
  static final JobType<?, ?> RETRIED = TestProgram.RETRIED;
  static final JobType<?, ?> ONCE = TestProgram.ONCE;

  SpringProgram(Client client) {
    TestProgram.workerClient = client;
  }

  public static void main(String[] args) throws Exception {
    var options = TestProgram.options = new Gson().fromJson(args[1], TestProgram.Options.class);
    var works = args[0].equals("work");
    var context = SpringApplication.run(SpringProgram.class, "--lts.gateway=" + options.address(), "--lts.group=" + options.group(),
        "--lts.access=" + Objects.toString(options.access(), ""), "--lts.timeout=3m", "--spring.application.name=conformance",
        "--lts.worker.enabled=" + works, "--lts.worker.slots=" + options.slots(),
        "--lts.worker.lease=" + options.lease() + "ms", "--lts.worker.grace=" + options.grace() + "ms");
    if (works) return;
    if (args[0].equals("names")) {
      TestProgram.submitNames(context.getBean(Client.class));
      return;
    }
    var job = new Gson().fromJson(new String(System.in.readAllBytes(), StandardCharsets.UTF_8), TestProgram.Submission.class);
    var jobs = context.getBean(LtsJobs.class);
    TestProgram.submitOrExit(() -> jobs.submit(NewJob.of(job.node_group(), job.type()).taskId(job.task_id()).payload(job.payload())));
  }

  @LtsRunner("echo")
  Object echo(JobContext job) {
    return TestProgram.done(TestProgram.note("start", job), HexFormat.of().formatHex(job.payload()));
  }

  @LtsRunner("count")
  Object count(TestProgram.Action action, JobContext job) {
    return TestProgram.done(TestProgram.note("start", job), "counted");
  }

  @Bean
  static JobType<?, ?> limitedType() {
    return TestProgram.LIMITED;
  }

  @LtsRunner("retried")
  Object retried(TestProgram.Action action, JobContext job) throws Exception {
    return obey(action, job);
  }

  @LtsRunner("once")
  Object once(TestProgram.Action action, JobContext job) throws Exception {
    return obey(action, job);
  }

  @LtsRunner("limited")
  Object limited(TestProgram.Action action, JobContext job) throws Exception {
    return obey(action, job);
  }

  @LtsRunner("bill")
  Operations.Receipt bill(Operations.Bill bill, JobContext job) {
    return Operations.bill(bill, job);
  }

  @LtsRunner(value = "inbox", durable = true)
  int inbox(Operations.Bill bill, JobContext job) {
    return Operations.inbox(bill, job);
  }

  @LtsRunner(value = "steps", durable = true)
  Object steps(StepScript.Script script, JobContext job) throws Exception {
    return StepScript.run(script, job);
  }

  @LtsRunner(value = "vm", durable = true)
  Object provision(TestProgram.Action action, JobContext job) {
    return TestProgram.provision(action, job);
  }

  @lts.spring.LtsOnCancel("vm")
  @lts.spring.LtsOnFailure(value = "vm", undoes = true)
  void cleanUp(lts.EndedRun ended, TestProgram.Action action, JobContext job) throws Exception {
    TestProgram.cleanUp(action, ended, job);
  }

  /** It swallows its interrupt, as everyday code does. No cancel, timeout, shutdown or lost lease may then end as a success. */
  @LtsRunner("obey")
  Object obey(TestProgram.Action action, JobContext job) throws Exception {
    try {
      return TestProgram.obey(TestProgram.note("start", job), action);
    } catch (InterruptedException stop) {
      return "cut short";
    }
  }
}
