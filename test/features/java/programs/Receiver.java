import java.nio.file.*;
import java.util.concurrent.atomic.AtomicBoolean;
import lts.*;

/** Receives results until its input ends. The handler fails once for the task "throws", and waits for a file named as the task. */
public class Receiver {
  public static void main(String[] args) throws Exception {
    try (var client = new Client(args[0])) {
      var hasThrown = new AtomicBoolean();
      client.listen("receiver", result -> {
        System.out.println("got " + result.taskId());
        if (result.taskId().equals("throws") && !hasThrown.getAndSet(true)) throw new AssertionError("not yet");
        while (!Files.exists(Path.of(args[1], result.taskId()))) Thread.sleep(50);
        System.out.println("handled " + result.taskId());
      });
      System.in.readAllBytes();
      System.out.println("closing");
    }
  }
}
