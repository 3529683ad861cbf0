package lts.spring;

import java.time.Duration;
import java.time.OffsetDateTime;
import lts.TestServer;
import org.springframework.test.context.TestContext;
import org.springframework.test.context.TestContextAnnotationUtils;
import org.springframework.test.context.support.AbstractTestExecutionListener;

/** Gives each test of an {@link LtsTest} an empty scheduler and a new worker. No job runs between two tests, or in a set-up. */
final class TestServerListener extends AbstractTestExecutionListener {
  /** Whether the test has an outbox. */
  private static final String HAS_RELAY = TestServerListener.class.getName() + ".hasRelay";

  /** Just before the listeners for transactions and SQL scripts, and after those that may replace the context. */
  @Override
  public int getOrder() {
    return 3_900;
  }

  @Override
  public void beforeTestMethod(TestContext test) {
    var context = test.getApplicationContext();
    var settings = TestContextAnnotationUtils.findMergedAnnotation(test.getTestClass(), LtsTest.class);
    var outbox = context.getEnvironment().resolveRequiredPlaceholders(settings.outbox());
    var now = settings.now().isEmpty() ? null : OffsetDateTime.parse(settings.now()).toInstant();
    var server = context.getBean(TestServer.class);
    var worker = context.getBean(WorkerLifecycle.class);
    worker.stop();
    server.reset(now, outbox.isEmpty() ? null : outbox);
    test.setAttribute(HAS_RELAY, !outbox.isEmpty());
    var warning = new RollbackWarning(test);
    for (var jobs : context.getBeansOfType(LtsJobs.class).values()) {
      jobs.replaceTable(outbox.isEmpty() ? server : null);
      jobs.beforeInsert(warning);
    }
    worker.start();
  }

  /** Comes after the methods of {@code @BeforeEach}. */
  @Override
  public void beforeTestExecution(TestContext test) {
    test.getApplicationContext().getBean(WorkerLifecycle.class).release();
  }

  @Override
  public void afterTestMethod(TestContext test) {
    if (!test.hasApplicationContext()) return;
    var context = test.getApplicationContext();
    context.getBean(WorkerLifecycle.class).stop();
    if (!Boolean.TRUE.equals(test.removeAttribute(HAS_RELAY))) return;
    // The rows of this test must not reach the next, and the relay of a cached context must not take those of another.
    var server = context.getBean(TestServer.class);
    try {
      server.advanceWhileRunning(Duration.ZERO);
    } finally {
      server.reset();
    }
  }
}
