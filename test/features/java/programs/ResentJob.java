import java.time.Duration;
import lts.Client;
import lts.NewJob;

/** Sends a job again to a gateway without a tracker, and goes on at another one after a line of input. */
public class ResentJob {
  public static void main(String[] args) throws Exception {
    try (var client = new Client(args[0]).withTimeout(Duration.ofMinutes(2))) {
      var provisional = client.submit(NewJob.of("resent", "mail").requestId("order 1"));
      System.out.println("stored locally: " + provisional.isStoredLocally());
      System.in.read();
      System.out.println(provisional.info().id());
      var first = client.runOfRequest("resent", "order 1").orElseThrow();
      System.out.println(first.id());
      System.out.println(provisional.cancel() + " " + first.state());
    }
  }
}
