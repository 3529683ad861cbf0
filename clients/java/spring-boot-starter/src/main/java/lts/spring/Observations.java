package lts.spring;

import io.micrometer.observation.Observation;
import io.micrometer.observation.ObservationRegistry;
import io.micrometer.observation.transport.ReceiverContext;
import io.micrometer.observation.transport.SenderContext;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ThreadLocalRandom;
import lts.Hook;
import lts.JobContext;
import lts.NewJob;
import lts.Runner;
import org.jspecify.annotations.Nullable;
import org.slf4j.MDC;
import org.springframework.core.PriorityOrdered;

/** Gives each attempt its MDC and a Micrometer observation, and carries traces and baggage from submitters to runners. */
final class Observations implements Hook, PriorityOrdered {
  private final ObservationRegistry registry;

  Observations(ObservationRegistry registry) {
    this.registry = registry;
  }

  @Override
  public int getOrder() {
    return HIGHEST_PRECEDENCE;
  }

  @Override
  public @Nullable Object around(JobContext job, Runner next) throws Exception {
    var fields = job.task().getJob();
    var type = job.type();
    var names = Map.of("lts.run", job.task().getInstanceId(), "lts.task", fields.getTaskId(), "lts.attempt", "" + job.task().getAttempt());
    var observation = Observation.createNotStarted("lts.attempt", () -> contextOf(job), registry)
        .contextualName("process " + fields.getNodeGroup())
        .lowCardinalityKeyValue("lts.group", fields.getNodeGroup())
        .lowCardinalityKeyValue("lts.type", type);
    names.forEach(observation::highCardinalityKeyValue);
    names.forEach(MDC::put);
    MDC.put("lts.type", type);
    var scope = observation.start().openScope();
    try (scope) {
      return next.run(job);
    } catch (Throwable error) {
      if (job.isFailure(error)) observation.error(error);
      throw error;
    } finally {
      observation.stop();
    }
  }

  /** Gives a job the current trace and baggage, unless it has its own. */
  NewJob<?> addTrace(NewJob<?> job) {
    var headers = new HashMap<String, String>();
    var context = new SenderContext<Map<String, String>>(Map::put);
    context.setCarrier(headers);
    Observation.start("lts.send", () -> context, registry).stop();
    return job.with(fields -> {
      if (fields.getTraceParent().isEmpty())
        fields.setTraceParent(headers.getOrDefault("traceparent", "")).setTraceState(headers.getOrDefault("tracestate", ""));
      if (fields.getBaggage().isEmpty()) fields.setBaggage(headers.getOrDefault("baggage", ""));
    });
  }

  /** Returns the header of a new trace, which is sampled unless the job's own one is not. */
  private static String newTraceParent(JobContext job) {
    var ids = ThreadLocalRandom.current();
    var flags = job.traceHeaders().getOrDefault("traceparent", "").endsWith("-00") ? "00" : "01";
    return "00-%016x%016x-%016x-%s".formatted(ids.nextLong(), ids.nextLong(), ids.nextLong(), flags);
  }

  private static ReceiverContext<Map<String, String>> contextOf(JobContext job) {
    var context = new ReceiverContext<Map<String, String>>(Map::get);
    var headers = new HashMap<>(job.traceHeaders());
    // Such a job starts a trace of its own.
    if (headers.getOrDefault("tracestate", "").contains("lts=link")) headers.keySet().retainAll(Set.of("baggage"));
    // Brave reads baggage only beside a parent, so the new trace gets one.
    if (headers.containsKey("baggage")) headers.computeIfAbsent("traceparent", _ -> newTraceParent(job));
    context.setCarrier(headers);
    return context;
  }
}
