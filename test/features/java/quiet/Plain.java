import java.nio.file.Path;
import java.time.Duration;
import lts.*;

/** Submits a job, runs it, and prints its result. The arguments are the gateway, an access folder and the group. */
public class Plain {
  public static void main(String[] args) {
    var greet = JobType.of(args[2], "greet", String.class).returns(String.class);
    var patience = Duration.ofMinutes(3);
    try (var client = new Client(args[0], Access.folder(Path.of(args[1]))).withTimeout(patience);
        var _ = new Worker(client, args[2]).runner(greet, (name, _) -> "hello " + name).start()) {
      System.out.println(client.submit(greet.job("Ada")).result(patience));
    }
  }
}
