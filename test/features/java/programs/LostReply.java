import java.time.Duration;
import lts.Client;
import lts.proto.*;

public class LostReply {
  public static void main(String[] args) {
    var job = Job.newBuilder().setNodeGroup(args[1]).setTaskId("t").setReplaceOnExist(true);
    var trigger = TriggerScheduleRequest.newBuilder().setNodeGroup(args[1]).setTaskId("t");
    try (var client = new Client(args[0]).withTimeout(Duration.ofMinutes(3))) {
      switch (args[1]) {
        case "one" -> client.call(JobServiceGrpc.getSubmitJobMethod(), SubmitJobRequest.newBuilder().setJob(job).build());
        case "many" -> client.call(JobServiceGrpc.getSubmitJobsMethod(), SubmitJobsRequest.newBuilder().addJobs(job).build());
        default -> client.call(ScheduleServiceGrpc.getTriggerScheduleMethod(), trigger.build());
      }
    }
  }
}
