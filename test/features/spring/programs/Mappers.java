import com.fasterxml.jackson.annotation.*;
import java.math.BigDecimal;
import java.time.Duration;
import java.util.*;
import java.util.concurrent.*;
import lts.*;
import lts.spring.*;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.context.support.GenericApplicationContext;

/** Prints what payloads and results become with Jackson 3, with Jackson 2 and with the built-in mapper. The argument is the gateway. */
@ImportAutoConfiguration(LtsAutoConfiguration.class)
public class Mappers {
  @JsonTypeInfo(use = JsonTypeInfo.Id.SIMPLE_NAME, property = "kind")
  @JsonSubTypes({@JsonSubTypes.Type(Paid.class), @JsonSubTypes.Type(Shipped.class)})
  sealed interface Event {}
  record Paid(int cents) implements Event {}
  record Shipped(String by) implements Event {}
  record Events(Map<String, List<Event>> byDay) {}

  record Page<T>(List<T> rows) {}
  record Row(int id) {}
  record Open(int id, @JsonAnySetter Map<String, Object> others) {}
  record Purge(@JsonAlias("age") int days, boolean dryRun, @Nullable String note, @Nullable Page<Row> page) {}

  @JsonInclude(JsonInclude.Include.NON_NULL)
  record Computed(int net, String note) {
    public boolean isFree() {
      return net == 0;
    }
  }

  public static class User {
    public int id = 7;
  }

  public static class Account extends User {
    public String hash = "secret";
  }

  static Client client;
  static String group;

  public static void main(String[] args) {
    var lenient = com.fasterxml.jackson.databind.DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES;
    for (var mapper : List.of(new tools.jackson.databind.json.JsonMapper(), new com.fasterxml.jackson.databind.ObjectMapper().disable(lenient), "")) {
      group = mapper.getClass().getSimpleName();
      var application = new SpringApplication(Mappers.class);
      application.addInitializers((GenericApplicationContext context) -> context.getBeanFactory().registerSingleton("mapper", mapper));
      try (var context = application.run("--lts.gateway=" + args[0], "--lts.group=" + group, "--lts.timeout=3m", "--spring.application.name=" + group)) {
        client = context.getBean(Client.class);
        playAll();
        if (!mapper.equals("")) playJackson();
      }
    }
  }

  static void playAll() {
    print("missing", untyped("purge", "{\"days\":1}"));
    print("further", untyped("purge", "{\"days\":1,\"dryRun\":true,\"source\":\"webhook\"}"));
    print("renamed", untyped("purge", "{\"keep\":1,\"dryRun\":true}"));
    print("empty", untyped("purge", ""));
    print("removed", whole("purge", "{\"days\":1,\"legacy\":{\"a\":1}}"));
    offer(whole("purge", "{\"days\":1,\"page\":{\"rows\":[{\"id\":1,\"note\":2}]}}"));
    print("partial", whole("partial", "{\"id\":1,\"note\":2}"));
    print("subclass", JobType.of("stored", User.class).job(new Account()));
    print("computed", JobType.of("computed", Computed.class).job(new Computed(1, null)));
    print("users", untyped("users", ""));
    print("amounts", NewJob.workflow(JobType.of("amounts", Void.class).step("all"), JobType.of("amount", Void.class).step("each").forEach("all")));
  }

  static void playJackson() {
    print("alias", whole("purge", "{\"age\":1}"));
    print("open", whole("open", "{\"id\":1,\"note\":2}"));
    print("null", untyped("purge", "{\"days\":null}"));
    print("events", JobType.of("events", Events.class).job(new Events(Map.of("mon", List.of(new Paid(1), new Shipped("li"))))));
    offer(whole("events", "{\"byDay\":{\"mon\":[{\"cents\":1,\"kind\":\"Paid\",\"currency\":\"JPY\"}]}}"));
  }

  @LtsRunner(value = "purge", removed = "legacy") String purge(Purge purge) {
    return purge.days + " " + purge.dryRun;
  }

  @LtsRunner(value = "partial", partialPayload = true) int partial(Row row) {
    return row.id;
  }

  @LtsRunner("open") Object open(Open open) {
    return open.others;
  }

  @LtsRunner("stored") String stored(JobContext job) {
    return job.text() + " " + job.task().getJob().getWholePayload();
  }

  @LtsRunner("computed") int computed(Computed computed) {
    return computed.net;
  }

  @LtsRunner("users") List<User> users() {
    return List.of(new Account());
  }

  @LtsRunner("amounts") List<BigDecimal> amounts() {
    return List.of(new BigDecimal("100.00"), new BigDecimal("0.00000010"));
  }

  @LtsRunner("amount") String amount(BigDecimal amount) {
    return "is " + amount.toPlainString();
  }

  @LtsRunner(value = "events", durable = true) CompletableFuture<List<Event>> events(Events given, JobContext job) {
    var page = job.step("keep", new ResultType<Page<Event>>() {}, key -> new Page<>(given.byDay.get("mon")));
    return CompletableFuture.completedFuture(job.step("list", new ResultType<List<Event>>() {}, key -> page.rows));
  }

  static NewJob<?> untyped(String type, String payload) {
    return NewJob.of(group, type).payload(payload);
  }

  static NewJob<?> whole(String type, String payload) {
    return untyped(type, payload).with(fields -> fields.setWholePayload(true));
  }

  /** Returns when the worker has got the job, which it must leave to another. */
  static void offer(NewJob<?> job) {
    var run = client.submit(job);
    while (run.info().attempt() == 0) java.util.concurrent.locks.LockSupport.parkNanos(20_000_000);
  }

  static void print(String name, NewJob<?> job) {
    var run = client.run(client.submit(job).id());
    try {
      System.out.println("> " + group + " " + name + " " + run.result(Duration.ofMinutes(3)));
    } catch (JobFailedException error) {
      System.out.println("> " + group + " " + name + " " + error.info().message().lines().findFirst().orElseThrow());
    }
  }
}
