package lts;

import com.google.protobuf.MessageLite;
import io.grpc.MethodDescriptor;
import java.lang.System.Logger.Level;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Clock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import lts.proto.*;
import org.jspecify.annotations.Nullable;

/**
 * Submits, awaits and cancels jobs through gateways. Threads may share it. A call is repeated after transient errors
 * until its timeout, and then throws {@link LtsException}. After an interrupt, the reason is CANCELLED and the thread
 * stays interrupted.
 */
public final class Client implements AutoCloseable {
  final Gateways gateways;
  /** Running workers, which need the connections until they have delivered their results. */
  final Set<Worker> workers;
  /** The application's mapper, or null. */
  final @Nullable Codec codec;
  final Namespace namespace;
  /** The time of day, for ids and delays. Timeouts and leases do not use it. */
  final Clock clock;
  private final UnaryOperator<NewJob<?>> hooks;
  /** The group of jobs that name none, or empty. */
  private final String group;
  private final long timeoutMs;

  /** Connects without TLS. {@code gateways} is host:port, or several of them with commas. */
  public Client(String gateways) {
    this(gateways, Access.NONE);
  }

  public Client(String gateways, Access access) {
    this(new Gateways(gateways, access), ConcurrentHashMap.newKeySet(), null, new Namespace(""), job -> job, "", 10_000,
        Clock.systemUTC());
  }

  private Client(Gateways gateways, Set<Worker> workers, @Nullable Codec codec, Namespace namespace, UnaryOperator<NewJob<?>> hooks,
      String group, long timeoutMs, Clock clock) {
    this.gateways = gateways;
    this.workers = workers;
    this.codec = codec;
    this.namespace = namespace;
    this.hooks = hooks;
    this.group = group;
    this.timeoutMs = timeoutMs;
    this.clock = clock;
  }

  /** Returns a client without a scheduler, whose calls throw an IllegalStateException. */
  static Client disabled(String reason) {
    var client = new Client("localhost:7400").withGroup("disabled").withHook(job -> {
      throw new IllegalStateException(reason);
    });
    client.gateways.closedReason = reason;
    client.gateways.close();
    return client;
  }

  /** Returns a client on the same connections with another timeout for each call. The default is 10 s. */
  public Client withTimeout(Duration timeout) {
    return new Client(gateways, workers, codec, namespace, hooks, group, Limits.millis("timeout", timeout), clock);
  }

  /** Returns a client on the same connections that uses this mapper, as do its workers. */
  public Client withCodec(@Nullable Codec mapper) {
    return new Client(gateways, workers, mapper, namespace, hooks, group, timeoutMs, clock);
  }

  /** Returns a client on the same connections that puts {@code name:} before each group, as do its workers. */
  public Client withNamespace(String name) {
    return new Client(gateways, workers, codec, new Namespace(name), hooks, group, timeoutMs, clock);
  }

  /** Returns a client on the same connections that passes each new job and schedule through a hook, before its other hooks. */
  public Client withHook(UnaryOperator<NewJob<?>> hook) {
    return new Client(gateways, workers, codec, namespace, job -> hooks.apply(hook.apply(job)), group, timeoutMs, clock);
  }

  /** Returns a client on the same connections that submits jobs without a group to this one. */
  public Client withGroup(String name) {
    return new Client(gateways, workers, codec, namespace, hooks, name, timeoutMs, clock);
  }

  Client withClock(Clock time) {
    return new Client(gateways, workers, codec, namespace, hooks, group, timeoutMs, time);
  }

  /** Returns when the job is durable, or is the duplicate of a waiting one. After a transient error it may still run. */
  public <R extends @Nullable Object> Run<R> submit(NewJob<R> job) {
    var request = SubmitJobRequest.newBuilder().setJob(build(job)).build();
    try {
      return new Run<>(this, noted(request.getJob(), call(JobServiceGrpc.getSubmitJobMethod(), request).getResult()), job);
    } catch (LtsException error) {
      throw error.about(request.getJob().getInstanceId());
    }
  }

  /**
   * Inserts a job into the table lts_submit, without a call to the scheduler. A relay submits it after the commit of the
   * connection. An invalid payload or name throws before the insert.
   *
   * @return the run, for use after the commit. After a rollback, {@link Run#await} lasts until its timeout
   */
  public <R extends @Nullable Object> Run<R> submitInTransaction(Connection connection, NewJob<R> job) throws SQLException {
    var fields = buildChecked(job);
    SubmitTable.insert(connection, fields);
    noteOnItsWay(fields, fields.getInstanceId());
    return new Run<>(this, fields.getInstanceId(), job);
  }

  /** Submits any number of jobs in few calls, and returns their runs in order. Throws {@link BatchFailedException}. */
  public <R extends @Nullable Object> List<Run<R>> submitMany(Collection<? extends NewJob<? extends R>> jobs) {
    List<NewJob<? extends R>> given = List.copyOf(jobs);
    var all = given.stream().map(this::build).toList();
    var results = new ArrayList<SubmitResult>();
    try {
      while (results.size() < all.size()) {
        for (var result : submitFirst(Limits.firstBatch(all.subList(results.size(), all.size()))))
          results.add(noted(all.get(results.size()), result));
      }
    } catch (LtsException error) {
      while (results.size() < all.size()) results.add(rejection(all.get(results.size()), error));
    }
    var runs = new TreeMap<Integer, Run<R>>();
    var errors = new TreeMap<Integer, LtsException>();
    for (int at = 0; at < results.size(); at++) {
      var result = results.get(at);
      if (isRejected(result)) errors.put(at, LtsException.of(result));
      else runs.put(at, new Run<>(this, result, given.get(at)));
    }
    if (!errors.isEmpty()) throw new BatchFailedException(errors, new TreeMap<>(runs));
    return List.copyOf(runs.values());
  }

  /** Sends a message to the live run of the job's {@link NewJob#taskId task}, and starts the job first if none lives. */
  public <R extends @Nullable Object> Run<R> sendOrStart(NewJob<R> job, String name, Object value) {
    return sendOrStart(job, name, value, NewJob.newId(clock));
  }

  /** The same with an id, which makes the message safe to send again: the run ignores a further one with this name and id. */
  public <R extends @Nullable Object> Run<R> sendOrStart(NewJob<R> job, String name, Object value, String messageId) {
    var message = SendMessageRequest.newBuilder().setName(name).setValue(mapper().textOf(value, "value")).setMessageId(messageId);
    return new SendOrStart<>(this, job, message.build()).send();
  }

  /** Returns the handle of a run from its stored id. It makes no call. {@link Run#as} gives it the result of a type. */
  public Run<String> run(String id) {
    return new Run<>(this, id, NewJob.of("", ""));
  }

  /** Selects the runs of a type, to list, retry or cancel them. */
  public <P, R extends @Nullable Object> RunFilter<P, R> runs(JobType<P, R> type) {
    var filter = ListInstancesRequest.newBuilder().setNodeGroup(groupOf(type.template)).setType(type.name());
    return new RunFilter<>(this, type, filter.build());
  }

  /** Selects the runs of all types in a group. Their payloads and results are texts. */
  public RunFilter<String, String> runs(String group) {
    var any = JobType.of(group, "", String.class).returns(String.class);
    return new RunFilter<>(this, any, ListInstancesRequest.newBuilder().setNodeGroup(groupOf(any.template)).build());
  }

  /** Returns the newest run with a {@link NewJob#taskId}, which may have ended. */
  public Optional<Run<String>> runOfTask(String group, String taskId) {
    return lookUp(GetInstanceRequest.newBuilder().setNodeGroup(group).setTaskId(taskId));
  }

  /** Returns the run that was submitted with a {@link NewJob#requestId}. */
  public Optional<Run<String>> runOfRequest(String group, String requestId) {
    return lookUp(GetInstanceRequest.newBuilder().setNodeGroup(group).setRequestId(requestId));
  }

  private Optional<Run<String>> lookUp(GetInstanceRequest.Builder name) {
    var request = name.setWithoutPayload(true).build();
    return LtsException.unlessNotFound(() -> call(AdminServiceGrpc.getGetInstanceMethod(), request))
        .map(reply -> run(reply.getInstance().getInstanceId()));
  }

  public ScheduleClient schedules(String group) {
    return new ScheduleClient(this, group);
  }

  /**
   * Declares all schedules of an application, and deletes its others in all groups. It is safe at each start of each replica. It keeps
   * what operators have edited: it writes only the fields whose declaration has changed, and deletes no suspended schedule.
   *
   * @param owner name of the application
   * @param revision number from 1 that grows with each deployment. A lower one changes nothing
   */
  public AppliedSchedules apply(Collection<? extends NewJob<?>> schedules, String owner, long revision) {
    return apply(schedules, owner, revision, true);
  }

  /** As {@link #apply(Collection, String, long)}. Unless {@code keepsEdits}, it overrides what operators have edited. */
  public AppliedSchedules apply(Collection<? extends NewJob<?>> schedules, String owner, long revision, boolean keepsEdits) {
    var reply = call(ScheduleServiceGrpc.getApplyAllMethod(), declarationOf(schedules, owner, revision).setKeepEdits(keepsEdits).build());
    if (reply.getSuperseded()) Log.write(Level.WARNING, "no schedule is applied: " + owner + " has a higher revision than " + revision);
    for (var change : reply.getChangesList()) {
      var name = "schedule " + change.getName();
      if (change.getOutcome() == DefinitionOutcome.DEFINITION_OUTCOME_ENDED) Log.write(Level.WARNING, name + " has ended");
      change.getWarningsList().forEach(warning -> Log.write(Level.WARNING, name + ": " + warning));
    }
    return AppliedSchedules.of(reply);
  }

  public LimitClient limits(String group) {
    return new LimitClient(this, group);
  }

  /** Receives the ends of jobs with {@link NewJob#feedbackTo} in the background. One receiver of the group gets each. */
  public ResultReceiver listen(String submitGroup, ResultListener listener) {
    return new ResultReceiver(this, namespace.full(submitGroup), listener);
  }

  /**
   * Returns a run once it has SUCCEEDED; its message is the result. Throws {@link JobFailedException} for any other
   * end. After the timeout it throws DEADLINE_PASSED, and the run continues. Any number of threads may wait at once.
   */
  Instance await(String instanceId, Duration timeout) {
    return await(instanceId, Time.now() + Limits.millis("timeout", timeout));
  }

  /** Returns the request of an apply. */
  ApplyAllRequest.Builder declarationOf(Collection<? extends NewJob<?>> schedules, String owner, long revision) {
    var request = ApplyAllRequest.newBuilder().setOwner(namespace.full(owner)).setRevision(revision);
    return request.addAllJobs(schedules.stream().map(this::build).toList());
  }

  CancelJobResponse cancel(String group, String instanceId, boolean skipsHandlers) {
    var request = CancelJobRequest.newBuilder().setNodeGroup(group).setInstanceId(instanceId).setSkipHandlers(skipsHandlers);
    return call(JobServiceGrpc.getCancelJobMethod(), request.setRequestId(nameOf(instanceId).getRequestId()).build());
  }

  /** Calls any unary method. It may be sent several times, so new jobs and runs get an instance_id if they lack one. */
  public <Q, R> R call(MethodDescriptor<Q, R> method, Q given) {
    var request = namespace.addTo(RequestIds.addTo(ValidText.of(given), clock));
    // gRPC refuses such a request without a reason, which would look like the fault of a proxy.
    if (request instanceof MessageLite message && message.getSerializedSize() > 4 << 20)
      throw new LtsException("INVALID_ARGUMENT", "the request has more than 4 MiB; a payload may have 1 MiB", false, null);
    long until = Time.now() + timeoutMs;
    // A gateway that hangs must leave time for another.
    long tryMs = timeoutMs / Math.min(2, gateways.addresses.size());
    for (int failures = 1; ; failures++) {
      try {
        return namespace.requireOwn(gateways.call(method, request, Math.min(tryMs, until - Time.now())));
      } catch (InterruptedException error) {
        throw interrupted(error);
      } catch (LtsException error) {
        long pauseMs = Time.backoff(failures);
        if (!error.isTransient() || Time.now() + pauseMs >= until) throw error;
        pause(pauseMs);
      }
    }
  }

  /** Closes the workers and receivers of this client, and then its connections. */
  @Override
  public void close() {
    var ends = Stream.concat(workers.stream().map(Worker::stop), gateways.receivers.stream().map(ResultReceiver::stop))
        .toArray(CompletableFuture<?>[]::new);
    var closed = CompletableFuture.allOf(ends).thenRun(gateways::close);
    if (JobContext.current().isEmpty()) closed.join();
  }

  /** Submits the jobs before the first one with a broken name, or rejects that one if it comes first. */
  private List<SubmitResult> submitFirst(List<Job> jobs) {
    var request = SubmitJobsRequest.newBuilder();
    try {
      for (var job : jobs) request.addJobs(ValidText.of(job));
    } catch (LtsException brokenName) {
      if (request.getJobsCount() == 0) return List.of(rejection(jobs.get(0), brokenName));
    }
    return call(JobServiceGrpc.getSubmitJobsMethod(), request.build()).getResultsList();
  }

  private static boolean isRejected(SubmitResult result) {
    return result.getOutcome() == SubmitOutcome.SUBMIT_OUTCOME_REJECTED || result.getOutcome() == SubmitOutcome.SUBMIT_OUTCOME_NOT_OWNER;
  }

  private static SubmitResult rejection(Job job, LtsException error) {
    var result = SubmitResult.newBuilder().setOutcome(SubmitOutcome.SUBMIT_OUTCOME_REJECTED).setInstanceId(job.getInstanceId());
    result.setReason(error.reason()).setMessage(error.getMessage().substring(error.reason().length() + 2));
    return result.setMayRepeat(error.isTransient()).setMayBeStored(error.isTransient()).build();
  }

  /** Returns a job for lts_submit, whose faults the scheduler would find only after the commit. */
  Job buildChecked(NewJob<?> job) {
    var fields = namespace.addTo(ValidText.of(build(job)));
    JobChecks.check(fields);
    return fields;
  }

  /** Reads a run without its payload. One that this client has put into lts_submit or a FailStore gets the timeout to arrive. */
  Instance find(String id) {
    var request = nameOf(id).setFollowSubmit(true).setWithoutPayload(true).setWithParts(true).build();
    for (long until = Time.now() + timeoutMs; ; pause(100)) {
      try {
        return call(AdminServiceGrpc.getGetInstanceMethod(), request).getInstance();
      } catch (LtsException error) {
        if (!mayArrive(id, error) || Time.now() >= until) throw error.about(id);
      }
    }
  }

  /** A job in the FailStore of a gateway, or in lts_submit, cannot be found before it is sent on. */
  private boolean mayArrive(String id, LtsException error) {
    return error.reason().equals("INSTANCE_NOT_FOUND") && gateways.storedJobs.containsKey(id);
  }

  Json mapper() {
    return new Json(codec, true);
  }

  String groupOf(NewJob<?> job) {
    var name = inGroup(job).fields().getNodeGroup();
    if (name.isEmpty()) throw new IllegalArgumentException(job + " has no group; give its type one, or use client.withGroup");
    return name;
  }

  private NewJob<?> inGroup(NewJob<?> job) {
    return job.fields().getNodeGroup().isEmpty() ? job.with(fields -> fields.setNodeGroup(group)) : job;
  }

  Job build(NewJob<?> given) {
    NewJob<?> job = hooks.apply(inGroup(given)).written(codec);
    var outer = JobContext.current().map(context -> context.task().getJob()).orElse(null);
    if (outer != null && job.fields().getTraceParent().isEmpty()) job = job.trace(outer.getTraceParent(), outer.getTraceState());
    if (outer != null && job.fields().getBaggage().isEmpty()) job = job.baggage(outer.getBaggage());
    return job.build(clock);
  }

  /** Logs the warning of a result, and remembers the name of a job in a FailStore. */
  private SubmitResult noted(Job job, SubmitResult result) {
    if (!result.getMessage().isEmpty()) Log.write(Level.WARNING, job.getTaskId() + ": " + result.getMessage());
    if (result.getOutcome() == SubmitOutcome.SUBMIT_OUTCOME_STORED_LOCALLY) noteOnItsWay(job, result.getInstanceId());
    return result;
  }

  private void noteOnItsWay(Job job, String id) {
    gateways.storedJobs.put(id, nameOf(id).setNodeGroup(job.getNodeGroup()).setRequestId(job.getRequestId()).build());
  }

  private Instance await(String id, long until) {
    var waits = gateways.waits();
    // Only a poll resolves a provisional id, and refuses a run of another namespace before its end.
    var needsPoll = gateways.storedJobs.containsKey(id) || !namespace.name().isEmpty();
    var name = needsPoll ? null : AwaitedRun.newBuilder().setInstanceId(id).build();
    LtsException last = null;
    do {
      try {
        if (last != null) pause(100);
        last = null;
        var run = waits.next(name, until, waitMs -> poll(waits, id, waitMs, until));
        if (run == null) continue;
        if (run.getState() == InstanceState.INSTANCE_STATE_SUCCEEDED) return run;
        if (run.getEndedAt() > 0) throw new JobFailedException(run);
        name = AwaitedRun.newBuilder().setInstanceId(run.getInstanceId()).setNodeGroup(run.getJob().getNodeGroup()).build();
      } catch (InterruptedException error) {
        throw interrupted(error).about(id);
      } catch (LtsException error) {
        var mayCome = error.isTransient() || mayArrive(id, error);
        if (!mayCome || Thread.currentThread().isInterrupted()) throw error.about(id);
        last = error;
      }
    } while (Time.now() < until);
    var isUnseen = gateways.storedJobs.containsKey(id) || last != null && !last.isTransient();
    var state = isUnseen ? "it continues, unless its job never reaches the scheduler" : "it continues";
    throw new LtsException("DEADLINE_PASSED", "run " + id + " has not ended in time; " + state, true, last).about(id);
  }

  private Instance poll(Waits waits, String id, int waitMs, long until) {
    var client = new Client(waits.gateways, workers, codec, namespace, hooks, group, until(until).timeoutMs, clock);
    var request = nameOf(id).setFollowSubmit(true).setWithoutPayload(true).setWait((int) Math.min(waitMs, client.timeoutMs / 3));
    return client.call(AdminServiceGrpc.getGetInstanceMethod(), request.build()).getInstance();
  }

  /** Waits for the next items of a feed, on the connections of the waits. */
  ReadFeedResponse readFeed(ReadFeedRequest.Builder request) {
    var client = new Client(gateways.waits().gateways, workers, codec, namespace, hooks, group, timeoutMs, clock);
    return client.call(JobServiceGrpc.getReadFeedMethod(), request.setWait(Math.min(10_000, timeoutMs / 3)).build());
  }

  private GetInstanceRequest.Builder nameOf(String id) {
    return gateways.storedJobs.getOrDefault(id, GetInstanceRequest.getDefaultInstance()).toBuilder().setInstanceId(id);
  }

  private Client until(long deadline) {
    long leftMs = Math.min(timeoutMs, Math.max(200, deadline - Time.now()));
    return new Client(gateways, workers, codec, namespace, hooks, group, leftMs, clock);
  }

  static void pause(long millis) {
    try {
      Thread.sleep(millis);
    } catch (InterruptedException error) {
      throw interrupted(error);
    }
  }

  private static LtsException interrupted(InterruptedException cause) {
    Thread.currentThread().interrupt();
    return new LtsException("CANCELLED", "the thread was interrupted; the call may have taken effect", true, cause);
  }
}
