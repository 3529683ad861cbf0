package lts.spring;

import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.time.DateTimeException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.locks.LockSupport;
import lts.Client;
import lts.LtsException;
import lts.NewJob;
import lts.StarterAccess;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.core.env.Environment;
import org.springframework.util.Assert;

/** The schedules of {@link LtsSchedule}. One call applies them all, and deletes the owner's others in all groups. */
final class DeclaredSchedules {
  private static final Logger LOG = LoggerFactory.getLogger("lts");
  private static final long RETRY_MS = 1_000;

  /** The error of the last try, or null. */
  volatile LtsException failure;

  private final Client client;
  private final LtsProperties settings;
  private final List<NewJob<?>> jobs;
  /** The refusals of the expressions that need a dialect. They do not apply to a schedule that is stored unchanged. */
  private final Map<NewJob<?>, String> ambiguities = new LinkedHashMap<>();
  private final String owner;
  /** Without any, the start does not wait for the scheduler. */
  private final boolean hasAnnotations;
  private Thread retries;

  DeclaredSchedules(Client client, LtsProperties settings, Environment environment, RunnerTable runners) {
    this.client = client;
    this.settings = settings;
    var methods = runners.methods().stream().filter(method -> method.schedule != null).toList();
    jobs = methods.stream().flatMap(method -> jobOf(method, runners.types, environment).stream()).toList();
    hasAnnotations = !methods.isEmpty();
    var name = environment.getProperty("spring.application.name", "");
    // The prefix keeps the schedules that the application declares with the client under its plain name.
    var usual = "spring/" + URLEncoder.encode(name, StandardCharsets.UTF_8).replaceAll("[%+*]", "_");
    owner = settings.owner().isEmpty() && !name.isEmpty() ? usual : settings.owner();
    Assert.state(jobs.isEmpty() || !owner.isEmpty(), "@LtsSchedule needs spring.application.name or lts.owner, to own its schedules");
  }

  /** Throws a refusal, which fails the start of the application. During an outage, or at an older server, it goes on in the background. */
  void start() {
    if (owner.isEmpty()) return;
    if (hasAnnotations && apply()) {
      if (failure != null) throw failure;
      return;
    }
    retries = new Thread(() -> {
      while (!apply() && !Thread.currentThread().isInterrupted()) LockSupport.parkNanos(RETRY_MS * 1_000_000);
    }, "lts-schedules");
    retries.setDaemon(true);
    retries.start();
  }

  void stop() {
    if (retries != null) retries.interrupt();
  }

  /** Returns whether the scheduler has answered for good. */
  private boolean apply() {
    try {
      ambiguities.forEach((job, refusal) -> StarterAccess.requireApplied(client, job, owner, settings.revision(), refusal));
      var changes = client.apply(jobs, owner, settings.revision(), settings.keepEdits()).changes();
      changes.forEach(each -> LOG.info("schedule {} of group {}: {}", each.taskId(), each.group(), each.change()));
      failure = null;
      return true;
    } catch (LtsException error) {
      // An application without schedules needs no right to declare them.
      if (!jobs.isEmpty()) {
        LOG.warn("the schedules are not applied: {}", error.getMessage());
        failure = error;
      }
      return !error.isTransient() && !error.reason().equals("OLDER_TRACKER");
    }
  }

  private Optional<NewJob<?>> jobOf(RunnerMethod method, JobTypes types, Environment environment) {
    try {
      var scheduled = new ScheduledJob(method, environment);
      var job = scheduled.in(settings.group(), types);
      scheduled.ambiguity().ifPresent(text -> ambiguities.put(job.orElseThrow(), "the schedule of " + method + " is invalid: " + text));
      return job;
    } catch (IllegalArgumentException | DateTimeException error) {
      throw new IllegalStateException("the schedule of " + method + " is invalid: " + error.getMessage(), error);
    }
  }
}
