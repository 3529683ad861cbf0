import java.io.IOException;
import java.time.Duration;
import lts.*;

/** Submits a job, and awaits it after a line of input. The argument has the addresses of the gateways. */
public class StoredJob {
  public static void main(String[] args) throws IOException {
    try (var client = new Client(args[0]).withTimeout(Duration.ofMinutes(3))) {
      var run = client.submit(NewJob.of("stored", "waits"));
      System.out.println("stored locally: " + run.isStoredLocally());
      System.in.read();
      ClientCases.print("await", () -> run.result(Duration.ofSeconds(3)));
    }
  }
}
