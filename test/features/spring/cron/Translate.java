package lts.spring;

import java.time.*;
import java.util.*;
import java.util.stream.Stream;
import lts.*;
import org.springframework.scheduling.support.CronExpression;

/** Prints a line for each expression among its arguments: the translation, its dialect, whether it warns, and Spring's times. */
public class Translate {
  public static void main(String[] args) {
    for (var expression : args) {
      var warnings = new ArrayList<String>();
      var job = SpringCron.addTo(NewJob.of("g", "t").taskId("t"), expression, "spring", ZoneOffset.UTC, warnings::add);
      var fields = new TestJob(job).context().task().getJob();
      var cron = CronExpression.parse(expression);
      var times = Stream.iterate(cron.next(ZonedDateTime.parse("2030-01-01T00:00:00Z")), Objects::nonNull, cron::next)
          .limit(100)
          .takeWhile(time -> time.getYear() < 2100)
          .map(ZonedDateTime::toEpochSecond)
          .toList();
      System.out.println(fields.getCronExpression() + "|" + fields.getCronDialect() + "|" + !warnings.isEmpty() + "|" + times);
    }
  }
}
