// A worker that polls, for Java 17 with Gson: java -cp gson.jar Worker.java http://127.0.0.1:7480 GROUP
// It runs one job at a time, extends its lease, obeys cancels, and ends after its current job on SIGTERM.
import com.google.gson.Gson;
import com.google.gson.JsonObject;
import java.io.IOException;
import java.net.URI;
import java.net.http.*;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.*;
import java.util.concurrent.*;

public class Worker {
  /** Your code. It is interrupted when it must stop, and must then throw. */
  static String shout(String payload) throws InterruptedException {
    if (payload.isEmpty()) throw new IllegalArgumentException("there is nothing to shout");
    if (payload.matches("\\d+s")) Thread.sleep(1000 * Long.parseLong(payload.replace("s", "")));
    return payload.toUpperCase(Locale.ROOT);
  }

  static final Gson gson = new Gson();
  static final HttpClient http = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
  static final String nodeId = "java-" + UUID.randomUUID();
  static String url, group;
  static volatile boolean stopping;

  /** Posts a request. Returns null, after a pause, if it should be repeated. Throws for a refusal. */
  static JsonObject call(String method, Map<String, Object> fields) throws InterruptedException {
    var request = new HashMap<>(fields);
    request.putAll(Map.of("node_group", group, "node_id", nodeId));
    var post = HttpRequest.newBuilder(URI.create(url + "/lts.v1.TaskService/" + method))
        .timeout(Duration.ofSeconds(30))
        .header("content-type", "application/json")
        .POST(HttpRequest.BodyPublishers.ofString(gson.toJson(request)));
    if (System.getenv("TOKEN") != null) post.header("authorization", "Bearer " + System.getenv("TOKEN"));
    try {
      var response = http.send(post.build(), HttpResponse.BodyHandlers.ofString());
      int status = response.statusCode();
      if (status == 200) return gson.fromJson(response.body(), JsonObject.class);
      if (status != 429 && status < 502) throw new IllegalStateException(method + " was refused: " + response.body());
    } catch (IOException error) {
      System.err.println(error);
    }
    Thread.sleep(1000);
    return null;
  }

  static void perform(JsonObject task) throws InterruptedException {
    var attempt = new HashMap<String, Object>();
    for (var name : List.of("instance_id", "attempt", "fencing_token")) attempt.put(name, task.get(name));
    var payload = task.getAsJsonObject("job").get("payload");
    var bytes = Base64.getDecoder().decode(payload == null ? "" : payload.getAsString());
    var work = new FutureTask<>(() -> shout(new String(bytes, StandardCharsets.UTF_8)));
    var thread = new Thread(work);
    thread.start();
    var stop = "";
    for (thread.join(1000); thread.isAlive(); thread.join(1000)) {
      var reply = call("ExtendTask", attempt);
      if (reply == null || !reply.has("stop")) continue;
      stop = reply.get("stop").getAsString();
      thread.interrupt();
    }
    try {
      attempt.putAll(Map.of("outcome", "SUCCESS", "message", work.get()));
    } catch (ExecutionException error) {
      var outcome = stop.equals("STOP_REASON_CANCELLED") ? "CANCELLED" : "EXCEPTION";
      attempt.putAll(Map.of("outcome", outcome, "message", error.getCause().toString()));
    }
    while (call("EndTask", attempt) == null) continue;
  }

  public static void main(String[] args) throws InterruptedException {
    url = args[0];
    group = args[1];
    var ended = new CompletableFuture<Void>();
    Runtime.getRuntime().addShutdownHook(new Thread(() -> {
      stopping = true;
      ended.join();
    }));
    try {
      while (!stopping) {
        var reply = call("TakeTasks", Map.of("types", List.of("shout"), "lease", "30s", "wait", "2s"));
        if (reply == null || !reply.has("tasks")) continue;
        for (var task : reply.getAsJsonArray("tasks")) perform(task.getAsJsonObject());
      }
    } finally {
      ended.complete(null);
    }
  }
}
