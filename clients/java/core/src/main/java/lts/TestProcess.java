package lts;

import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import java.io.BufferedReader;
import java.io.FileInputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.io.Writer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Instant;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.util.concurrent.TimeUnit;

/** The program {@code lts test-server}. It takes one JSON object a line, answers each with one, and ends with its input. */
final class TestProcess {
  private static final String ADVICE =
      "put the program lts on the PATH, or its path into LTS_BIN; docs/operations/install.md of the manual says how to get it";
  private static final long EXIT_SECONDS = 10;

  final String gateway;
  final String httpUrl;
  final Clock clock;
  private final Process process;
  private final BufferedReader replies;
  private final Writer requests;

  TestProcess() {
    var given = System.getenv().getOrDefault("LTS_BIN", "");
    var program = given.isEmpty() ? "lts" : given;
    try {
      process = new ProcessBuilder(program, "test-server").start();
    } catch (IOException error) {
      throw new IllegalStateException("the test server cannot be started as " + program + "; " + ADVICE, error);
    }
    // Test runners capture System.err, but not the inherited stream.
    Session.thread("test-server-log", true, () -> process.errorReader(StandardCharsets.UTF_8).lines().forEach(System.err::println)).start();
    replies = process.inputReader(StandardCharsets.UTF_8);
    requests = process.outputWriter(StandardCharsets.UTF_8);
    var hello = readReply();
    gateway = hello.get("grpc").getAsString();
    httpUrl = hello.get("http").getAsString();
    clock = new FileClock(Path.of(hello.get("clock_file").getAsString()), ZoneOffset.UTC);
  }

  /** Returns when the server has done it. Throws its error as an {@link LtsException}. */
  synchronized void call(String name, JsonObject request) {
    request.addProperty("call", name);
    try {
      requests.write(request + "\n");
      requests.flush();
    } catch (IOException error) {
      throw new IllegalStateException("the test server has ended", error);
    }
    var error = readReply().getAsJsonObject("error");
    if (error != null) throw new LtsException(error.get("reason").getAsString(), error.get("message").getAsString(), false, null);
  }

  void close() {
    try {
      requests.close();
      if (!process.waitFor(EXIT_SECONDS, TimeUnit.SECONDS)) process.destroyForcibly();
    } catch (IOException error) {
      process.destroyForcibly();
    } catch (InterruptedException stop) {
      Thread.currentThread().interrupt();
    }
  }

  private JsonObject readReply() {
    try {
      var line = replies.readLine();
      if (line == null) throw new IllegalStateException("the test server has ended; see its output");
      return JsonParser.parseString(line).getAsJsonObject();
    } catch (IOException error) {
      throw new UncheckedIOException(error);
    }
  }

  /** Reads the file at each use, because the server moves its time while runners work. */
  private static final class FileClock extends Clock {
    private final Path file;
    private final ZoneId zone;

    FileClock(Path file, ZoneId zone) {
      this.file = file;
      this.zone = zone;
    }

    @Override
    public Instant instant() {
      // A read through a channel would fail on an interrupted thread.
      try (var input = new FileInputStream(file.toFile())) {
        return Instant.ofEpochMilli(Long.parseLong(new String(input.readAllBytes(), StandardCharsets.UTF_8).strip()));
      } catch (IOException error) {
        throw new IllegalStateException("the test server has ended", error);
      }
    }

    @Override
    public ZoneId getZone() {
      return zone;
    }

    @Override
    public Clock withZone(ZoneId other) {
      return new FileClock(file, other);
    }
  }
}
