package shop;

import static org.junit.jupiter.api.Assertions.*;

import java.util.List;
import lts.spring.*;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.context.ApplicationContext;

@SpringBootTest(properties = {"lts.enabled=false", "lts.gateway=", "lts.group="})
class DisabledTest {
  @Autowired ApplicationContext context;
  @Autowired LtsJobs jobs;
  @Autowired Reminders reminders;

  @Test
  void startsWithoutAWorkerAndRefusesCalls() {
    assertFalse(context.containsBean("ltsWorkerLifecycle"));
    List<Executable> calls = List.of(() -> reminders.plan("ann"), () -> jobs.submit(Statements.CUSTOMERS.job()), () -> jobs.run("id").state());
    for (var call : calls) assertTrue(assertThrows(IllegalStateException.class, call).getMessage().contains("lts.enabled=false"));
  }
}
