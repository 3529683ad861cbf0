package lts;

import com.google.protobuf.Message;
import java.time.Clock;
import java.util.Set;
import lts.proto.*;

/** Gives requests the ids that make them safe to send twice. */
final class RequestIds {
  private static final Set<Class<?>> TYPES_WITH_ID = Set.of(
      Job.class, TriggerScheduleRequest.class, TriggerOnNodeRequest.class, BackfillScheduleRequest.class, UpdateScheduleRequest.class);

  private RequestIds() {}

  @SuppressWarnings("unchecked")
  static <Q> Q addTo(Q request, Clock clock) {
    if (request instanceof SubmitJobRequest one) return (Q) one.toBuilder().setJob(addTo(one.getJob(), clock)).build();
    if (request instanceof SubmitJobsRequest many)
      return (Q) many.toBuilder().clearJobs().addAllJobs(many.getJobsList().stream().map(job -> addTo(job, clock)).toList()).build();
    if (request instanceof SendMessageRequest sent && sent.getMessageId().isEmpty())
      return (Q) sent.toBuilder().setMessageId(NewJob.newId(clock)).build();
    // A part is identified by its name.
    if (!TYPES_WITH_ID.contains(request.getClass()) || request instanceof Job job && job.hasParent()) return request;
    var message = (Message) request;
    var id = message.getDescriptorForType().findFieldByName("instance_id");
    return message.hasField(id) ? request : (Q) message.toBuilder().setField(id, NewJob.newId(clock)).build();
  }
}
