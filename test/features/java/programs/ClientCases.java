import java.time.*;
import java.util.*;
import java.util.concurrent.Callable;
import lts.*;
import lts.proto.*;

/** Prints what the client returns or throws. The arguments are the addresses of a gateway and of a closed port. */
public class ClientCases {
  public static void main(String[] args) {
    var patient = Duration.ofMinutes(3);
    var job = NewJob.of("cases", "waits");
    try (var down = new Client(args[1]); var client = new Client(args[1] + ", " + args[0]).withTimeout(patient)) {
      var later = job.taskId("later").delay(Duration.ofHours(1)).executionTimeout(Duration.ofSeconds(30));
      try {
        down.withTimeout(Duration.ofMillis(200)).submit(later);
      } catch (LtsException error) {
        var again = later.instanceId(error.instanceId());
        print("down", () -> error.reason() + " " + error.isTransient());
        print("resend", () -> client.submit(again).id().equals(client.submit(again).id()));
        print("limit", () -> jobOf(client, error.instanceId()).getExecutionTimeout());
        print("timeout", () -> client.run(error.instanceId()).result(Duration.ofMillis(300)));
        print("duplicate", () -> client.submit(later).isDuplicate());
        Thread.currentThread().interrupt();
        print("interrupt", () -> client.run(error.instanceId()).result(patient));
        print("flag", Thread::interrupted);
        client.runOfTask("cases", "later").orElseThrow().cancel();
        print("cancelled", () -> client.run(error.instanceId()).result(patient));
      }
      print("refused", () -> client.submit(NewJob.of("no group", "t")));
      print("large", () -> client.submit(job.payload(new byte[20 << 20])));
      print("nameless", () -> client.schedules("cases").put(job.every(Duration.ofHours(1))));
      for (var hour : new int[] {3, 3, 4}) {
        var nightly = job.taskId("nightly").cron("0 " + hour + " * * *", ZoneOffset.UTC);
        print("schedule", () -> changesOf(client.apply(List.of(nightly), "app", hour)));
      }
      print("unknown", () -> client.run(NewJob.newId()).result(patient));
      var broadcast = client.submit(job.broadcastEveryIndex()).id();
      print("every-index", () -> jobOf(client, broadcast).getSharding().getEveryIndex());
      print("poll", () -> {
        new Worker(client, "no group").runner(JobType.of("t", Void.class), (none, each) -> null).run();
        return "returned";
      });
      new Worker(client, "cases").runner(JobType.of("default", Void.class).returns(Object.class), (none, each) -> each.params()).start();
      print("started", () -> resultOf(client, NewJob.of("cases", "").param("a", "b")));
    }
  }

  /** Runs a job, and returns its result as it is stored. */
  static String resultOf(Client client, NewJob<?> job) {
    var run = client.submit(job);
    run.await(Duration.ofMinutes(3));
    return run.info().message();
  }

  static Map<String, Object> changesOf(AppliedSchedules applied) {
    var changes = new TreeMap<String, Object>();
    applied.changes().forEach(each -> changes.put(each.taskId(), each.change()));
    return changes;
  }

  static Job jobOf(Client client, String id) {
    var request = GetInstanceRequest.newBuilder().setInstanceId(id).build();
    return client.call(AdminServiceGrpc.getGetInstanceMethod(), request).getInstance().getJob();
  }

  static void print(String name, Callable<Object> call) {
    Object result;
    try {
      result = call.call();
    } catch (Exception error) {
      result = error instanceof LtsException known ? known.reason() : error.getClass().getSimpleName();
    }
    System.out.println("> " + name + " " + result);
  }
}
