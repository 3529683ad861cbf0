package lts;

import lts.proto.*;

/** Calls ExchangeTasks for one node. */
final class Exchange {
  private final Gateways gateways;
  private final String group;
  private final String nodeId;

  Exchange(Gateways gateways, String group, String nodeId) {
    this.gateways = gateways;
    this.group = group;
    this.nodeId = nodeId;
  }

  ExchangeTasksResponse call(ExchangeTasksRequest.Builder items, long timeoutMs) throws InterruptedException {
    var request = items.clone().setNodeGroup(group).setNodeId(nodeId);
    if (request.hasPoll()) request.getPollBuilder().addTags("lts.can:period");
    return gateways.call(TaskServiceGrpc.getExchangeTasksMethod(), request.build(), timeoutMs);
  }

  /** Throws if an item must be sent again. */
  static void requireAnswered(Iterable<ExchangeAnswer> answers) {
    for (var answer : answers)
      if (answer.getError().getRetryable())
        throw new LtsException(answer.getError().getReason(), answer.getError().getMessage(), true, null);
  }
}
