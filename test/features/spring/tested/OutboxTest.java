package shop;

import static org.junit.jupiter.api.Assertions.*;
import static shop.Application.EFFECTS;

import java.time.Duration;
import java.util.List;
import lts.*;
import lts.spring.*;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.support.TransactionTemplate;

@LtsTest(outbox = "${OUTBOX_URL}")
@SpringBootTest(properties = "spring.datasource.url=${JDBC_URL}")
class OutboxTest {
  @Autowired TestServer lts;
  @Autowired Reminders reminders;
  @Autowired JdbcTemplate jdbc;
  @Autowired TransactionTemplate transaction;

  @RepeatedTest(2)
  void relaysTheRealTable() {
    EFFECTS.clear();
    transaction.executeWithoutResult(status -> {
      reminders.plan("ann@example.com");
      assertEquals(1, jdbc.queryForObject("select count(*) from lts_submit", Integer.class));
    });
    reminders.withdraw(reminders.plan("bob@example.com"));
    lts.busyTimeout(Duration.ofMinutes(3)).advance(Duration.ofDays(2));
    assertEquals(List.of(), EFFECTS);
    lts.advance(Duration.ofDays(1));
    assertEquals(List.of("mail ann@example.com"), EFFECTS);
    reminders.plan("left@example.com");
  }

  @Test
  void anotherClientFindsAJobThatIsStillInTheTable(@Autowired LtsJobs jobs) {
    try (var other = lts.attach(new Client(lts.gateway()))) {
      var unknown = assertThrows(LtsException.class, () -> other.run(NewJob.newId()).info());
      assertEquals("INSTANCE_NOT_FOUND", unknown.reason());
      EFFECTS.clear();
      assertTrue(other.run(reminders.plan("bob@example.com")).cancel());
      String id = transaction.execute(status -> jobs.submitInTransaction(Statements.STATEMENT.job(2L)).id());
      assertEquals(200, other.run(id).as(Statements.STATEMENT).result(Duration.ofMinutes(3)));
      lts.busyTimeout(Duration.ofMinutes(3)).advance(Duration.ofDays(3));
      assertEquals(List.of(), EFFECTS);
    }
  }
}
