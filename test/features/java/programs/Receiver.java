import java.nio.file.*;
import lts.*;

/** Receives results until its input ends. The handler fails once for the task "throws", and waits for a file named as the task. */
public class Receiver {
  public static void main(String[] args) throws Exception {
    try (var client = new Client(args[0])) {
      client.onResult("receiver", result -> {
        System.out.println("got " + result.getTaskId());
        if (result.getTaskId().equals("throws") && result.getDeliveries() == 0) throw new AssertionError("not yet");
        while (!Files.exists(Path.of(args[1], result.getTaskId()))) Thread.sleep(50);
        System.out.println("handled " + result.getTaskId());
      });
      System.in.readAllBytes();
      System.out.println("closing");
    }
  }
}
