import java.time.*;
import java.util.concurrent.Callable;
import lts.*;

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
        print("resend", () -> client.submit(again).getInstanceId().equals(client.submit(again).getInstanceId()));
        print("limit", () -> client.get(error.instanceId()).getJob().getExecutionTimeout());
        print("timeout", () -> client.await(error.instanceId(), Duration.ofMillis(300)));
        print("duplicate", () -> client.run(later, patient));
        Thread.currentThread().interrupt();
        print("interrupt", () -> client.await(error.instanceId(), patient));
        print("flag", Thread::interrupted);
        client.cancelTask("cases", "later");
        print("cancelled", () -> client.await(error.instanceId(), patient));
      }
      print("refused", () -> client.submit(NewJob.of("no group", "t")));
      print("large", () -> client.submit(job.payload(new byte[20 << 20])));
      print("nameless", () -> client.schedule(job.every(Duration.ofHours(1)), "app", 1));
      client.schedule(job.taskId("other").every(Duration.ofHours(1)), "app", 1);
      for (var hour : new int[] {3, 3, 4}) {
        var nightly = job.taskId("nightly").cron("0 " + hour + " * * *", ZoneOffset.UTC);
        print("schedule", () -> client.schedule(nightly, "app", hour).getChangesList().stream().map(each -> each.getOutcome()).toList());
      }
      print("unknown", () -> client.await(NewJob.newId(), patient));
      var broadcast = client.submit(job.broadcastEveryIndex()).getInstanceId();
      print("every-index", () -> client.get(broadcast).getJob().getSharding().getEveryIndex());
      print("poll", () -> {
        new Worker(client, "no group").runner("t", each -> null).run();
        return "returned";
      });
      new Worker(client, "cases").runner("default", JobContext::params).start();
      print("started", () -> client.run(NewJob.of("cases", "").param("a", "b"), patient).getMessage());
    }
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
