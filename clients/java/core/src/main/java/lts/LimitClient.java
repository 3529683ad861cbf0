package lts;

import java.lang.System.Logger.Level;
import lts.proto.AdminServiceGrpc;
import lts.proto.SetGroupLimitsRequest;
import lts.proto.SetKeyLimitsRequest;
import lts.proto.TypeLimits;

/** Sets the limits of one group, its types and its keys. They apply at once, and are stored. The calls need the role operate. */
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

  /** Edits or pauses a job type. The edit goes before the limits of its {@link JobType}, until {@link JobLimit#NONE} removes it. */
  public void setType(String type, JobLimit... limits) {
    var edit = TypeLimits.newBuilder();
    for (var limit : limits) limit.addTo(edit);
    var request = SetGroupLimitsRequest.newBuilder().setNodeGroup(group);
    request.getLimitsBuilder().putTypes(type, edit.build());
    var reply = client.call(AdminServiceGrpc.getSetGroupLimitsMethod(), request.build());
    if (reply.hasWarning()) Log.write(Level.WARNING, reply.getWarning());
  }

  /** Gives one {@link NewJob#key key} limits of its own, in place of those that the group has for each key. */
  public void setKey(String key, JobLimit... limits) {
    var request = SetKeyLimitsRequest.newBuilder().setNodeGroup(group).setLimitKey(key);
    for (var limit : limits) limit.addTo(request.getLimitsBuilder());
    client.call(AdminServiceGrpc.getSetKeyLimitsMethod(), request.build());
  }
}
