package lts;

import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ConnectivityState;
import io.grpc.Deadline;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.net.ConnectException;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.stream.Stream;
import lts.proto.ExchangeTasksResponse;
import lts.proto.GetInstanceRequest;
import lts.proto.ProtocolServiceGrpc;

/** The connections to the gateways. Calls go to one of them until it fails. */
final class Gateways {
  private static final Metadata.Key<String> TOKEN = Metadata.Key.of("authorization", Metadata.ASCII_STRING_MARSHALLER);
  private static final Metadata.Key<String> ALONE = Metadata.Key.of("lts-alone", Metadata.ASCII_STRING_MARSHALLER);
  /** Timeout of the check of the protocol before a stream. */
  private static final long CHECK_MS = 10_000;

  final List<String> addresses;
  /** Names of the latest jobs that went to a FailStore or to lts_submit, by their ids. With a request id, that id is provisional. */
  final Map<String, GetInstanceRequest> storedJobs = Collections.synchronizedMap(new LinkedHashMap<>() {
    @Override
    protected boolean removeEldestEntry(Map.Entry<String, GetInstanceRequest> eldest) {
      return size() > 100_000;
    }
  });
  final Set<ResultReceiver> receivers = ConcurrentHashMap.newKeySet();
  private final List<ManagedChannel> channels;
  private final Access access;
  private final AtomicInteger current = new AtomicInteger();
  /** Indexes of the gateways that know the protocol of this library. */
  private final Set<Integer> checked;
  private Waits waits;
  /** Whether the last exchange was answered by the process of the only JobTracker, at the only address. */
  private volatile boolean isServerAlone;
  /** The error of a call after the close. */
  volatile String closedReason = "the client is closed";

  Gateways(String addresses, Access access) {
    this(Stream.of(addresses.strip().split("\\s*,\\s*", -1)).map(Access::checked).toList(), access, 0, ConcurrentHashMap.newKeySet());
  }

  private Gateways(List<String> addresses, Access access, int first, Set<Integer> checked) {
    this.addresses = addresses;
    this.access = access;
    this.checked = checked;
    current.set(first);
    channels = addresses.stream().map(access::open).toList();
  }

  /** Opens the connections of the waits at their first use. */
  synchronized Waits waits() {
    if (channels.get(0).isShutdown()) throw new IllegalStateException(closedReason);
    if (waits == null) waits = new Waits(new Gateways(addresses, access, current.get(), checked));
    return waits;
  }

  /** Makes one try of a call. */
  <Q, R> R call(MethodDescriptor<Q, R> method, Q request, long timeoutMs) throws InterruptedException {
    var deadline = Deadline.after(timeoutMs, TimeUnit.MILLISECONDS);
    return unary(checkedGateway(deadline), method, request, deadline);
  }

  /** Whether this error shows that the only JobTracker is down. A timeout of the connection is a ConnectException too. */
  boolean isLoneServerDown(LtsException error) {
    var failure = Outcomes.findCause(error, ConnectException.class);
    return isServerAlone && failure.filter(cause -> String.valueOf(cause.getMessage()).contains("refused")).isPresent();
  }

  /** Opens a stream. At its end, {@code result} gets the last reply or the error. */
  <Q, R> ClientCall<Q, R> open(MethodDescriptor<Q, R> method, Consumer<R> onReply, CompletableFuture<R> result)
      throws InterruptedException {
    return start(checkedGateway(Deadline.after(CHECK_MS, TimeUnit.MILLISECONDS)), method, null, onReply, result);
  }

  /** Returns the index of the current gateway, once that has passed the check of the protocol. So an older one carries out no call. */
  private int checkedGateway(Deadline deadline) throws InterruptedException {
    int index = current.get();
    if (checked.contains(index)) return index;
    try {
      unary(index, ProtocolServiceGrpc.getCheckProtocolMethod(), Protocol.CHECK, deadline);
    } catch (LtsException error) {
      if (!Protocol.isOlderServer(error)) throw error;
      // The error is transient only if another gateway can take the call.
      throw Protocol.olderServer(addresses.get(index), !checked.isEmpty());
    }
    checked.add(index);
    return index;
  }

  private <Q, R> R unary(int index, MethodDescriptor<Q, R> method, Q request, Deadline deadline) throws InterruptedException {
    var result = new CompletableFuture<R>();
    var call = start(index, method, deadline, reply -> {}, result);
    call.sendMessage(request);
    call.halfClose();
    return await(result);
  }

  private <Q, R> ClientCall<Q, R> start(int index, MethodDescriptor<Q, R> method, Deadline deadline, Consumer<R> onReply,
      CompletableFuture<R> result) {
    var channel = channels.get(index);
    if (channel.isShutdown()) throw new IllegalStateException(closedReason);
    var headers = new Metadata();
    var token = access.token.get().strip();
    if (!token.isEmpty()) headers.put(TOKEN, "Bearer " + token);
    var call = channel.newCall(method, CallOptions.DEFAULT.withDeadline(deadline));
    call.start(new ClientCall.Listener<R>() {
      private R reply;
      private String alonePort;

      @Override
      public void onHeaders(Metadata given) {
        alonePort = given.get(ALONE);
      }

      @Override
      public void onMessage(R message) {
        if (message instanceof ExchangeTasksResponse) isServerAlone = addresses.size() == 1 && addresses.get(0).endsWith(":" + alonePort);
        reply = message;
        onReply.accept(message);
        call.request(1);
      }

      @Override
      public void onClose(Status status, Metadata trailers) {
        if (status.isOk() && reply != null) result.complete(reply);
        else result.completeExceptionally(failed(index, status, trailers));
      }
    }, headers);
    call.request(1);
    return call;
  }

  static <R> R await(CompletableFuture<R> call) throws InterruptedException {
    try {
      return call.get();
    } catch (ExecutionException error) {
      throw (LtsException) error.getCause().fillInStackTrace();
    }
  }

  synchronized void close() {
    channels.forEach(ManagedChannel::shutdownNow);
    if (waits != null) waits.close();
  }

  private LtsException failed(int index, Status status, Metadata trailers) {
    var error = LtsException.of(addresses.get(index), status, trailers);
    if (error.isTransient()) current.compareAndSet(index, (index + 1) % channels.size());
    var channel = channels.get(index);
    // The pauses of gRPC grow to two minutes, which is longer than a lease.
    channel.resetConnectBackoff();
    // A silent connection may be dead. Open calls keep it, and new calls get another.
    var isSilent = status.getCode() == Status.Code.DEADLINE_EXCEEDED || status.getCause() instanceof TimeoutException;
    if (isSilent && channel.getState(false) == ConnectivityState.READY) channel.enterIdle();
    return error;
  }
}
