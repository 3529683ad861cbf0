package lts.spring;

import java.time.LocalDateTime;
import java.time.ZoneId;
import java.util.Locale;
import java.util.stream.IntStream;
import lts.NewJob;
import lts.proto.CronDialect;
import org.springframework.scheduling.support.CronExpression;
import org.springframework.util.Assert;

/** Translates the cron expressions of Spring to a dialect of the scheduler with the same times. */
final class SpringCron {
  private static final int DAY = 3;
  private static final int WEEKDAY = 5;
  private static final LocalDateTime A_MONDAY = LocalDateTime.of(2024, 1, 1, 0, 0);
  /** Number of values of the fields second, minute and hour. */
  private static final int[] SIZES = {60, 60, 24};

  private SpringCron() {}

  /** Throws an IllegalArgumentException for an expression that is invalid, or has no equivalent. */
  static NewJob addTo(NewJob job, String expression, ZoneId zone) {
    if (expression.startsWith("@")) return job.cron(expression, zone);
    CronExpression.parse(expression);
    var fields = expression.toUpperCase(Locale.ROOT).replace('?', '*').split("\\s+");
    // Spring accepts a step beyond its field, which leaves only the start.
    for (int at = 0; at < SIZES.length; at++) {
      var parts = fields[at].split("/");
      if (fields[at].matches("(\\*|\\d+)/\\d+") && Integer.parseInt(parts[1]) >= SIZES[at]) fields[at] = parts[0].replace('*', '0');
    }
    if (fields[DAY].matches("[*1]/1|1-31")) fields[DAY] = "*";
    if (!fields[WEEKDAY].matches(".*[L#].*")) fields[WEEKDAY] = weekdayNames(fields[WEEKDAY]);
    Assert.isTrue(fields[DAY].equals("*") || fields[WEEKDAY].equals("*"),
        "\"" + expression + "\" restricts both the day and the weekday; give one, such as * and MON#1 for the first Monday");
    var needsQuartz = fields[DAY].contains("W") || fields[DAY].contains("L-");
    if (needsQuartz) fields[WEEKDAY] = "?";
    return job.cron(String.join(" ", fields), zone, needsQuartz ? CronDialect.CRON_DIALECT_QUARTZ : CronDialect.CRON_DIALECT_NODE);
  }

  /** Asks Spring for the days, because its numbers, ranges and steps differ from those of each dialect. */
  private static String weekdayNames(String field) {
    var cron = CronExpression.parse("0 0 0 * * " + field);
    var names = IntStream.range(0, 7).mapToObj(A_MONDAY::plusDays)
        .filter(day -> day.equals(cron.next(day.minusSeconds(1))))
        .map(day -> day.getDayOfWeek().name().substring(0, 3))
        .toList();
    return names.size() == 7 ? "*" : String.join(",", names);
  }
}
