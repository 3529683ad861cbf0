package lts.spring;

import java.util.Optional;
import lts.Client;
import lts.Hook;
import lts.LtsException;
import lts.ResultListener;
import lts.ResultReceiver;
import lts.StarterAccess;
import lts.Worker;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.boot.availability.AvailabilityChangeEvent;
import org.springframework.boot.availability.ReadinessState;
import org.springframework.context.ApplicationListener;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.SmartLifecycle;
import org.springframework.util.ClassUtils;

/**
 * Starts schedules, worker and receiver when the application is ready. It stops in the first phase of a shutdown and blocks
 * until the runners have ended, so they keep their executors and connection pools.
 */
final class WorkerLifecycle implements SmartLifecycle, SmartInitializingSingleton, ApplicationListener<AvailabilityChangeEvent<?>> {
  private final ConfigurableApplicationContext context;
  private final Client client;
  private final LtsProperties settings;
  private RunnerTable runners;
  private ResultReceiver receiver;
  private boolean isReady;
  private boolean waitsForRelease;
  /** Starts worker and receiver. Null unless they wait for {@link #release}. */
  private Runnable pendingStart;
  private volatile DeclaredSchedules schedules;
  private volatile Worker worker;
  private volatile boolean isRunning;

  WorkerLifecycle(ConfigurableApplicationContext context, Client client, LtsProperties settings) {
    this.context = context;
    this.client = client;
    this.settings = settings;
  }

  /** Checks the annotations also if the worker is disabled, so that the application's tests find their faults. */
  @Override
  public void afterSingletonsInstantiated() {
    runners = new RunnerTable(context, client, settings.group());
    schedules = new DeclaredSchedules(client, settings, context.getEnvironment(), runners);
  }

  /** Spring Boot reports its readiness after the last listener of ApplicationReadyEvent has returned. */
  @Override
  public synchronized void onApplicationEvent(AvailabilityChangeEvent<?> event) {
    if (isReady || event.getSource() != context || event.getState() != ReadinessState.ACCEPTING_TRAFFIC) return;
    isReady = true;
    if (isRunning) begin();
  }

  @Override
  public synchronized void start() {
    isRunning = true;
    if (isReady) begin();
  }

  @Override
  public synchronized void stop() {
    pendingStart = null;
    schedules.stop();
    if (worker != null) worker.close();
    if (receiver != null) receiver.close();
    isRunning = false;
  }

  @Override
  public boolean isRunning() {
    return isRunning;
  }

  /** For tests: from now on a start only applies the schedules, and jobs and results wait for {@link #release}. */
  synchronized void waitForRelease() {
    waitsForRelease = true;
  }

  /** Starts worker and receiver, if they wait. */
  synchronized void release() {
    var start = pendingStart;
    pendingStart = null;
    if (start != null) start.run();
  }

  /** The reason why the worker gets no jobs, or why the schedules are not applied. */
  Optional<LtsException> failure() {
    return Optional.ofNullable(worker).flatMap(running -> running.failure().or(() -> Optional.ofNullable(schedules.failure)));
  }

  private void begin() {
    if (!settings.worker().enabled()) return;
    var next = runners.methods().isEmpty() ? null : newWorker(settings.worker());
    if (next != null) schedules.start();
    pendingStart = () -> {
      if (next != null) worker = next.start();
      receiveResults();
    };
    if (!waitsForRelease) release();
  }

  /** Each listener gets each result. If one throws, all get it again. */
  private void receiveResults() {
    var listeners = context.getBeanProvider(ResultListener.class).orderedStream().toList();
    if (listeners.isEmpty()) return;
    receiver = client.listen(settings.group(), result -> {
      for (var listener : listeners) listener.onResult(result);
    });
  }

  private Worker newWorker(LtsProperties.WorkerSettings own) {
    if (own.logs() && ClassUtils.isPresent("ch.qos.logback.classic.LoggerContext", getClass().getClassLoader())) RunLogAppender.install();
    var next = StarterAccess.workerWithoutShutdownHook(client, settings.group());
    next.slots(own.slots()).grace(own.grace()).lease(own.lease()).tags(own.tags().toArray(String[]::new));
    context.getBeanProvider(Hook.class).orderedStream().forEach(next::around);
    runners.addTo(next);
    return next;
  }
}
