import java.lang.reflect.Type;
import java.math.BigDecimal;
import java.time.*;
import java.util.*;
import java.util.concurrent.*;
import java.util.stream.IntStream;
import javax.tools.*;
import lts.*;

/** Prints what typed jobs, mappers, batches, namespaces and hooks do. The arguments are those of ClientCases. */
public class TypedCases extends ClientCases {
  static class Order {
    BigDecimal total = new BigDecimal("12345678901234567.10");
    OffsetDateTime at = OffsetDateTime.parse("2026-01-31T10:00+01:00");
    java.sql.Timestamp paid = new java.sql.Timestamp(1_500);
    transient String secret = "hidden";
  }

  record Former(BigDecimal total, OffsetDateTime at, String note, Optional<String> none, byte[] bytes) {}

  static final Duration PATIENT = Duration.ofMinutes(3);
  static final JobType<Order, Order> ECHO = JobType.of("echo", Order.class).returns(Order.class).retries(2);
  static final JobType<String, Void> ACT = JobType.of("typed", "act", String.class);
  static volatile Map<String, String> baggage;

  public static void main(String[] args) {
    try (var client = new Client(args[0]).withTimeout(PATIENT).withGroup("typed"); var down = new Client(args[1])) {
      runners(client);
      mappers(client);
      batches(client, down.withTimeout(Duration.ofMillis(200)));
      namespaces(client);
      print("wrong-types", TypedCases::linesThatDoNotCompile);
      var test = new TestJob(ACT.job("a").param("p", "1"));
      test.context().save(7);
      test.context().log(test.context().json(String.class) + test.context().params() + test.context().checkpoint(Integer.class));
      print("unit", test::logs);
      print("unit-equal", () -> List.of(ACT.job("a").equals(ACT.job("a")), ACT.job("a").equals(ACT.job("b"))));
      test.stop();
      print("unit-stop", test.context()::stopped);
    }
  }

  static List<Long> linesThatDoNotCompile() {
    var code = """
        import lts.*; class Wrong { void play(Client client, Worker worker, JobContext job, JobType<String, Long> type) {
          Long right = client.submit(type.job("")).result(null);
          String result = client.submit(type.job("")).result(null);
          worker.runner(type, (payload, each) -> "text");
          worker.voidRunner(type, (payload, each) -> {});
          String part = job.runPart(type.part("a", ""));
          job.runParts("all", java.util.List.of(type.part("a", ""))).results(String.class);
          Long payload = client.runs(type).list().findFirst().get().payload();
        }}""";
    var errors = new DiagnosticCollector<JavaFileObject>();
    var source = SimpleJavaFileObject.forSource(java.net.URI.create("string:///Wrong.java"), code);
    ToolProvider.getSystemJavaCompiler().getTask(null, null, errors, List.of("-proc:none"), null, List.of(source)).call();
    return errors.getDiagnostics().stream().filter(each -> each.getKind() == Diagnostic.Kind.ERROR)
        .map(Diagnostic::getLineNumber).distinct().toList();
  }

  static void runners(Client client) {
    var worker = new Worker(client, "typed").runner(ECHO, (order, job) -> order).voidRunner(ACT, (action, job) -> {
      if (action.equals("part")) job.runPart(ACT.part("inner", "submit"));
      if (action.equals("submit")) client.submit(ACT.job("read")).await(PATIENT);
      if (action.equals("read")) baggage = job.traceHeaders();
      if (action.equals("follow")) client.submit(NewJob.of("typed", "next").requestId("next"));
      if (action.equals("finish")) job.markDone();
      if (action.matches("finish|notice")) while (!Thread.currentThread().isInterrupted()) java.util.concurrent.locks.LockSupport.park();
      if (action.equals("leave")) while (!job.stopped()) java.util.concurrent.locks.LockSupport.park();
    });
    print("foreign", () -> worker.runner(JobType.of("other", "t", Void.class), (none, job) -> null));
    worker.start();
    print("bean", () -> resultOf(client, ECHO.job(new Order())));
    var number = NewJob.of("typed", "echo").payload("{\"total\":0.10000000000000000001,\"at\":null,\"paid\":null}");
    print("number", () -> resultOf(client, number));
    for (var action : List.of("finish", "notice", "leave"))
      print(action, () -> "returned" + resultOf(client, ACT.executionTimeout(Duration.ofSeconds(3)).job(action)));
    print("no-slots", () -> ACT.maxRunning(0));
    print("no-rate", () -> ACT.startsPerSecond(Double.NaN));
    resultOf(client, ACT.job("follow").trace("00-" + "a".repeat(32) + "-" + "b".repeat(16) + "-01", null));
    print("trace", () -> jobOf(client, client.runOfRequest("typed", "next").orElseThrow().id()).getTraceParent());
    print("baggage", () -> resultOf(client, ACT.job("part").baggage("tenant=acme")) + baggage);
    client.submit(ACT.job("").taskId("one").delay(Duration.ofDays(1)));
    print("same-type", () -> client.submit(ACT.job("").taskId("one")).isDuplicate());
    print("other-type", () -> client.submit(ECHO.job(null).taskId("one")));
  }

  static void mappers(Client client) {
    var former = new Former(new BigDecimal("1.10"), new Order().at, "<", Optional.empty(), new byte[] {1});
    print("former", () -> new TestJob(NewJob.of("g", "t").json(former)).context().text());
    print("unwritable", () -> client.submit(NewJob.of("g", "t").json(new Object())));
    var coded = client.withCodec(new Codec() {
      public String write(Object value) {
        return "w" + value;
      }

      public Object read(String json, Type type) {
        return List.of(json);
      }
    });
    new Worker(coded, "coded").runner(JobType.of("t", Object.class).returns(Object.class), (value, job) -> CompletableFuture.completedFuture(value))
        .around((job, next) -> List.of("outer", next.run(job)))
        .around((job, next) -> List.of("inner", next.run(job)))
        .start();
    print("codec", () -> resultOf(coded, NewJob.of("coded", "t").json(1)));
  }

  static void batches(Client client, Client down) {
    var job = NewJob.of("batch", "t");
    var jobs = IntStream.range(0, 1_010).mapToObj(n -> job.payload(new byte[n < 5 ? 1 << 20 : 0])).toList();
    print("batch", () -> client.submitMany(jobs).stream().map(Run::id).distinct().count());
    for (var each : List.of(client, down))
      try {
        each.submitMany(List.of(job, job.retries(-1)));
      } catch (BatchFailedException error) {
        print("rejected", () -> error.runs().keySet() + " " + error.errors().values().stream().map(one -> one.reason() + ":" + one.isTransient()).toList());
      }
  }

  static void namespaces(Client client) {
    var inner = client.withNamespace("test");
    new Worker(inner, "typed").runner(ACT.returns(String.class), (text, job) -> job.task().getJob().getNodeGroup() + job.params()).start();
    print("namespace", () -> resultOf(inner, ACT.job("").param("node_group", "a")));
    print("hidden", () -> inner.run(client.runOfRequest("typed", "next").orElseThrow().id()).cancel());
    print("own", () -> inner.submit(ECHO.job(null)).cancel());
    print("bad-namespace", () -> client.withNamespace("a:b"));
    var weekdays = ACT.job("").cron("0 0 9 ? * 1-5", ZoneId.of("GMT+8"), CronDialect.NODE);
    for (var name : List.of("a", "b"))
      print("apply", () -> changesOf(inner.apply(List.of(weekdays.taskId(name)), "app", 1)));
  }
}
