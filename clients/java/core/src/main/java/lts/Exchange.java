package lts;

import io.grpc.Status;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import lts.proto.*;

/** Calls ExchangeTasks for one node. For servers before 0.23.0, it makes the single calls instead. */
final class Exchange {
  /** Time after which an older server may have been updated. */
  private static final long FALLBACK_MS = 10_000;
  private static final Set<String> ITEM_REFUSALS = Set.of("INVALID_ARGUMENT", "ATTEMPT_FOREIGN", "INSTANCE_NOT_FOUND");

  private final Gateways gateways;
  private final String group;
  private final String nodeId;
  private volatile long fallbackUntil;

  Exchange(Gateways gateways, String group, String nodeId) {
    this.gateways = gateways;
    this.group = group;
    this.nodeId = nodeId;
  }

  ExchangeTasksResponse call(ExchangeTasksRequest.Builder items, long timeoutMs) throws InterruptedException {
    if (Time.now() >= fallbackUntil) {
      var request = items.clone().setNodeGroup(group).setNodeId(nodeId);
      // Older servers would hand out a period without its bounds.
      if (request.hasPoll()) request.getPollBuilder().addTags("lts.can:period");
      try {
        return Gateways.await(gateways.send(TaskServiceGrpc.getExchangeTasksMethod(), request.build(), timeoutMs));
      } catch (LtsException error) {
        var isUnknown = Status.fromThrowable(error).getCode() == Status.Code.UNIMPLEMENTED;
        if (!isUnknown && !error.reason().equals("OLDER_TRACKER")) throw error;
        fallbackUntil = Time.now() + FALLBACK_MS;
      }
    }
    return singleCalls(items.build(), timeoutMs);
  }

  /** Throws if an item must be sent again. */
  static void requireAnswered(Iterable<ExchangeAnswer> answers) {
    for (var answer : answers)
      if (answer.getError().getRetryable())
        throw new LtsException(answer.getError().getReason(), answer.getError().getMessage(), true, null);
  }

  /** A poll beside reports is left out: the next plain poll takes its tasks. */
  private ExchangeTasksResponse singleCalls(ExchangeTasksRequest items, long timeoutMs) throws InterruptedException {
    var reply = ExchangeTasksResponse.newBuilder();
    if (items.getEndsCount() + items.getExtendsCount() == 0) {
      var poll = items.getPoll().toBuilder().setNodeGroup(group).setNodeId(nodeId).build();
      reply.addAllTasks(Gateways.await(gateways.send(TaskServiceGrpc.getTakeTasksMethod(), poll, timeoutMs)).getTasksList());
    }
    var ends = items.getEndsList().stream()
        .map(end -> end.toBuilder().setNodeGroup(group).setNodeId(nodeId).build())
        .map(end -> gateways.send(TaskServiceGrpc.getEndTaskMethod(), end, timeoutMs))
        .toList();
    var extensions = items.getExtendsList().stream()
        .map(extension -> extension.toBuilder().setNodeGroup(group).setNodeId(nodeId).build())
        .map(extension -> gateways.send(TaskServiceGrpc.getExtendTaskMethod(), extension, timeoutMs))
        .toList();
    for (var call : ends) reply.addEnds(answer(call, got -> ExchangeAnswer.newBuilder().setWasOver(got.getWasOver())));
    for (var call : extensions) reply.addExtends(answer(call, got -> ExchangeAnswer.newBuilder().setStopValue(got.getStopValue())));
    return reply.build();
  }

  private static <R> ExchangeAnswer.Builder answer(CompletableFuture<R> call, Function<R, ExchangeAnswer.Builder> convert)
      throws InterruptedException {
    try {
      return convert.apply(Gateways.await(call));
    } catch (LtsException error) {
      var fields = ExchangeError.newBuilder().setReason(error.reason()).setMessage(error.getMessage());
      return ExchangeAnswer.newBuilder().setError(fields.setRetryable(!ITEM_REFUSALS.contains(error.reason())));
    }
  }
}
