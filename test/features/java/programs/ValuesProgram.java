import com.google.gson.*;
import com.google.gson.annotations.*;
import java.lang.reflect.Type;
import java.math.BigDecimal;
import java.nio.charset.StandardCharsets;
import java.time.*;
import java.util.*;
import java.util.concurrent.*;
import java.util.function.Supplier;
import java.util.stream.*;
import lts.*;

/** The test program of harness/libraries/values/suite.ts, on the built-in mapper. */
public class ValuesProgram {
  interface Box {
    Object value();
  }

  enum Plan { FREE, PRO }
  record Customer(String name) {}
  record Line(String sku, int count) {}
  record Order(Customer customer, List<Line> lines, Optional<String> note) {}
  static class Counts extends LinkedHashMap<String, Integer> {}

  @JsonAdapter(EventReader.class)
  sealed interface Event {}
  record Paid(int cents) implements Event {}
  record Shipped(Instant at) implements Event {}

  static class EventReader implements JsonDeserializer<Event> {
    public Event deserialize(JsonElement json, Type type, JsonDeserializationContext context) {
      return context.deserialize(json, json.getAsJsonObject().has("cents") ? Paid.class : Shipped.class);
    }
  }

  record OfText(String value) implements Box {}
  record OfLong(Long value) implements Box {}
  record OfDecimal(BigDecimal value) implements Box {}
  record OfDouble(Double value) implements Box {}
  record OfFlag(Boolean value) implements Box {}
  record OfInstant(Instant value) implements Box {}
  record OfDay(LocalDate value) implements Box {}
  record OfUuid(UUID value) implements Box {}
  record OfBytes(byte[] value) implements Box {}
  record OfPlan(Plan value) implements Box {}
  record OfTexts(String[] value) implements Box {}
  record OfNumbers(Integer[] value) implements Box {}
  record OfCounts(Counts value) implements Box {}
  record OfOrder(Order value) implements Box {}
  record OfEvents(Event[] value) implements Box {}
  record OfVectors(double[][] value) implements Box {}

  record First(int days) {}
  record Added(int days, @SerializedName("dry_run") boolean dryRun) {}
  record Required(int days, String region) {
    Required {
      Objects.requireNonNull(region);
    }
  }
  record Renamed(@SerializedName("keep_days") int keepDays) {}
  record Both(@SerializedName(value = "keep_days", alternate = "days") int keepDays) {}
  record Id(int id) {}
  record Noted(int id, String note) {}
  record Rows(List<Id> rows) {}
  record Notes(List<Noted> rows) {}

  static final Duration PATIENT = Duration.ofMinutes(3);
  static final Map<String, Worker> workers = new HashMap<>();
  static Client client;

  public static void main(String[] args) {
    client = new Client(args[0]).withTimeout(PATIENT);
    var out = new java.io.PrintStream(System.out, true, StandardCharsets.UTF_8);
    for (var lines = new Scanner(System.in); lines.hasNextLine(); ) {
      var words = lines.nextLine().split(" ");
      var answer = "ok";
      switch (words[0]) {
        case "values" -> answer = carryValues(words[1]);
        case "large" -> answer = returnLarge(words[1]);
        case "stop" -> Thread.ofVirtual().start(workers.get(words[1])::close);
        default -> playRelease(words);
      }
      out.println("= " + answer);
    }
    System.exit(0);
  }

  static Map<String, Box> rows() {
    var bytes = new byte[256];
    for (int at = 0; at < bytes.length; at++) bytes[at] = (byte) at;
    var counts = new Counts();
    counts.putAll(Map.of("b", 1, "a.b", 2, "", 3, "键", 4));
    var csv = IntStream.range(0, 5_000).mapToObj(at -> at + ",张伟,\"Müller, Anna\",100.00,2026-01-01\n").collect(Collectors.joining());
    var vectors = IntStream.range(0, 3).mapToObj(seed -> IntStream.range(0, 1_536).mapToDouble(at -> Math.sin(seed + at)).toArray());
    var rows = new HashMap<String, Box>();
    rows.put("empty text", new OfText(""));
    rows.put("Chinese name", new OfText("张伟"));
    rows.put("emoji", new OfText("👨‍👩‍👧 🇯🇵"));
    rows.put("Windows path", new OfText("C:\\new\\table \"x\".csv"));
    rows.put("URL", new OfText("https://example.com/a%20b?q=1&r=<2>#top"));
    rows.put("lines", new OfText("a\r\n\tb\u2028  "));
    rows.put("digits as text", new OfText("007"));
    rows.put("JSON as text", new OfText("{\"a\": 1.0}"));
    rows.put("null as text", new OfText("null"));
    rows.put("CSV of 5,000 rows", new OfText(csv));
    rows.put("text of 900 KB", new OfText("日".repeat(300_000)));
    rows.put("zero", new OfLong(0L));
    rows.put("negative", new OfLong(-42L));
    rows.put("id of 64 bits", new OfLong(2064875200729235458L));
    rows.put("amount", new OfDecimal(new BigDecimal("100.00")));
    rows.put("tiny amount", new OfDecimal(new BigDecimal("0.00000010")));
    rows.put("float", new OfDouble(0.1 + 0.2));
    rows.put("huge float", new OfDouble(Double.MAX_VALUE));
    rows.put("false", new OfFlag(false));
    rows.put("instant", new OfInstant(Instant.parse("2026-03-29T01:30:00.123Z")));
    rows.put("day", new OfDay(LocalDate.of(2028, 2, 29)));
    rows.put("UUID", new OfUuid(UUID.fromString("0190a6f2-7c1e-7b3a-9f4d-2e5c8a1b6d70")));
    rows.put("bytes", new OfBytes(bytes));
    rows.put("enum", new OfPlan(Plan.PRO));
    rows.put("empty list", new OfTexts(new String[0]));
    rows.put("list with a gap", new OfNumbers(new Integer[] {1, null, 3}));
    rows.put("map", new OfCounts(counts));
    rows.put("nested record", new OfOrder(new Order(new Customer("张伟"), List.of(new Line("A-1", 2), new Line("B-2", 0)), Optional.empty())));
    rows.put("subtypes", new OfEvents(new Event[] {new Paid(1), new Shipped(Instant.EPOCH)}));
    rows.put("embeddings", new OfVectors(vectors.toArray(double[][]::new)));
    return rows;
  }

  /** Adds the runners for one value to a worker, and returns the function that carries it. */
  @SuppressWarnings("unchecked")
  static Supplier<List<String>> carrier(Worker worker, String group, String name, Box box) {
    var seen = new ConcurrentHashMap<String, String>();
    java.util.function.BiConsumer<String, Object> see =
        (place, got) -> seen.put(place, Objects.deepEquals(got, box.value()) ? place : "%s: %.200s".formatted(place, got));
    var valueClass = (Class<Object>) box.getClass().getRecordComponents()[0].getType();
    var types = Stream.of("carry", "echo", "pass", "last").map(each -> JobType.of(group, name + each, (Class<Box>) box.getClass())).toList();
    JobType<Box, Object> carry = types.get(0).returns(valueClass), echo = types.get(1).returns(valueClass);
    var pass = types.get(2).returns(Box.class);
    var last = types.get(3);
    worker.durableRunner(carry, (given, job) -> {
      see.accept("payload", given.value());
      see.accept(job.attempt() == 1 ? "step" : "replay", job.step("keep", valueClass, key -> given.value()));
      job.sleep("replay", Duration.ofSeconds(2));
      see.accept("part", job.runParts("echo", List.of(echo.part("echo", given))).results(valueClass).getFirst());
      return given.value();
    });
    worker.runner(echo, (given, job) -> given.value()).runner(pass, (given, job) -> given);
    worker.voidRunner(last, (given, job) -> see.accept("input", given.value()));
    return () -> {
      see.accept("result", client.submit(carry.job(box)).result(PATIENT));
      client.submit(NewJob.workflow(group, pass.step("pass", box), last.step("last").input("pass"))).await(PATIENT);
      return Stream.of("payload", "step", "replay", "part", "result", "input").map(seen::get).toList();
    };
  }

  static String carryValues(String group) {
    var worker = new Worker(client, group);
    var runs = new HashMap<String, Supplier<List<String>>>();
    rows().forEach((row, box) -> runs.put(row, carrier(worker, group, "v" + runs.size(), box)));
    worker.start();
    var places = new ConcurrentHashMap<String, List<String>>();
    try (var threads = Executors.newCachedThreadPool()) {
      runs.forEach((row, run) -> CompletableFuture.supplyAsync(run, threads)
          .whenComplete((found, error) -> places.put(row, error == null ? found : List.of(error.toString()))));
    }
    return new Gson().toJson(places);
  }

  static String returnLarge(String group) {
    var large = JobType.of(group, "large", Void.class).returns(String.class).retries(3);
    new Worker(client, group).runner(large, (none, job) -> "x".repeat(1_100_000)).start();
    try {
      return client.submit(large.job()).result(PATIENT).substring(0, 10);
    } catch (JobFailedException error) {
      return error.info().message();
    }
  }

  static void playRelease(String[] words) {
    var first = purge(First.class);
    switch (words[3]) {
      case "first" -> play(words, first, new First(3650), First::days);
      case "added" -> play(words, purge(Added.class), new Added(3650, true), given -> given.days + " " + given.dryRun);
      case "required" -> play(words, purge(Required.class), new Required(3650, "eu"), given -> given.days + " " + given.region);
      case "removed" -> play(words, first.removed("dry_run"), new First(3650), First::days);
      case "partial" -> play(words, first.partialPayload(), new First(3650), First::days);
      case "renamed" -> play(words, purge(Renamed.class), new Renamed(3650), Renamed::keepDays);
      case "both" -> play(words, purge(Both.class), new Both(3650), Both::keepDays);
      case "rows" -> play(words, purge(Rows.class), new Rows(List.of(new Id(1))), given -> given.rows.size());
      case "notes" -> play(words, purge(Notes.class), new Notes(List.of(new Noted(1, "x"))), given -> given.rows.size());
      default -> play(words, purge(Rows.class).removed("rows.note"), new Rows(List.of(new Id(1))), given -> given.rows.size());
    }
  }

  static <T> JobType<T, String> purge(Class<T> payloadClass) {
    return JobType.of("purge", payloadClass).returns(String.class);
  }

  /** Runs the command start or submit. */
  static <T> void play(String[] words, JobType<T, String> type, T payload, java.util.function.Function<T, Object> describe) {
    if (words[0].equals("submit")) {
      client.withGroup(words[1]).submit(type.job(payload).taskId(words[2]));
      return;
    }
    var worker = new Worker(client, words[1]).nodeId(words[2]).slots(1);
    workers.put(words[2], worker.runner(type, (given, job) -> words[3] + " " + describe.apply(given)).start());
  }
}
