import java.util.concurrent.CountDownLatch;
import org.springframework.context.ApplicationEventPublisher;
import org.springframework.context.annotation.*;
import org.springframework.context.event.*;

/** An application whose jobs publish events to a bean that starts slowly, after the worker's bean. */
public class Application {
  public static void main(String[] args) throws InterruptedException {
    new AnnotationConfigApplicationContext(Jobs.class, Billing.class, Application.class).registerShutdownHook();
    System.out.println("started");
    Thread.currentThread().join();
  }

  @Bean @DependsOn("worker") Ledger ledger() throws InterruptedException {
    Thread.sleep(5_000);
    return new Ledger();
  }
}

record Charged(String order) {}

class Billing {
  private final ApplicationEventPublisher events;
  private final CountDownLatch closing = new CountDownLatch(1);

  Billing(ApplicationEventPublisher events) {
    this.events = events;
  }

  @EventListener void on(ContextClosedEvent event) {
    closing.countDown();
  }

  String charge(String order) throws InterruptedException {
    System.out.println("charging " + order);
    if (order.equals("slow")) {
      closing.await();
      Thread.sleep(500);
    }
    events.publishEvent(new Charged(order));
    return order;
  }
}

class Ledger implements AutoCloseable {
  @EventListener void on(Charged event) {
    System.out.println("ledger " + event.order());
  }

  @Override
  public void close() {
    System.out.println("ledger closed");
  }
}
