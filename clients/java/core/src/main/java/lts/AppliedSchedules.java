package lts;

import java.util.List;
import lts.proto.ApplyAllResponse;

/**
 * What {@link Client#apply} has done.
 *
 * @param isSuperseded whether a higher revision was applied before, so that nothing has changed
 * @param changes one for each declared schedule, and for each deleted one
 */
public record AppliedSchedules(boolean isSuperseded, List<Entry> changes) {
  /** What has happened to one schedule. */
  public record Entry(String group, String taskId, ScheduleClient.Change change) {}

  static AppliedSchedules of(ApplyAllResponse reply) {
    var changes = reply.getChangesList().stream()
        .map(each -> new Entry(each.getNodeGroup(), each.getName(), ScheduleClient.changeOf(each.getOutcome())));
    return new AppliedSchedules(reply.getSuperseded(), changes.toList());
  }
}
