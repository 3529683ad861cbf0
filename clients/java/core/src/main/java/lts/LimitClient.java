package lts;

import lts.proto.AdminServiceGrpc;
import lts.proto.SetGroupLimitsRequest;
import lts.proto.SetKeyLimitsRequest;

/** Sets the limits of one group and of its keys. They apply at once, and are stored. The calls need the role operate. */
public final class LimitClient {
  private final Client client;
  private final String group;

  LimitClient(Client client, String group) {
    this.client = client;
    this.group = group;
  }

  public void setGroup(JobLimit... limits) {
    var request = SetGroupLimitsRequest.newBuilder().setNodeGroup(group);
    for (var limit : limits) limit.addTo(request.getLimitsBuilder());
    client.call(AdminServiceGrpc.getSetGroupLimitsMethod(), request.build());
  }

  /** Gives one {@link NewJob#key key} limits of its own, in place of those that the group has for each key. */
  public void setKey(String key, JobLimit... limits) {
    var request = SetKeyLimitsRequest.newBuilder().setNodeGroup(group).setLimitKey(key);
    for (var limit : limits) limit.addTo(request.getLimitsBuilder());
    client.call(AdminServiceGrpc.getSetKeyLimitsMethod(), request.build());
  }
}
