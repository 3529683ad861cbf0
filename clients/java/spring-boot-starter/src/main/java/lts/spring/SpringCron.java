package lts.spring;

import static lts.spring.CronField.*;

import java.time.DayOfWeek;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import lts.CronDialect;
import lts.NewJob;
import org.springframework.scheduling.support.CronExpression;
import org.springframework.util.Assert;

/** Translates the cron expressions of Spring to a dialect of the scheduler with the same times. */
final class SpringCron {
  /** A number that names a weekday, not a step or the week after #. */
  private static final Pattern WEEKDAY_NUMBER = Pattern.compile("(?<![/#\\d])\\d");
  /** Days that a short month lacks, or that W would move out of it. */
  private static final Pattern EDGE_OF_MONTH = Pattern.compile("(2[89]|3[01])W|L-(2[89]|30)");

  private SpringCron() {}

  /**
   * Throws an IllegalArgumentException for an expression that is invalid, or has no equivalent.
   *
   * @param dialect as in {@link LtsSchedule#dialect}
   * @param warn gets a text if the times may not be those that the author expects
   */
  static NewJob<?> addTo(NewJob<?> job, String expression, String dialect, ZoneId zone, Consumer<String> warn) {
    Assert.isTrue(dialect.matches("(?i)|spring|quartz"), "the dialect is \"" + dialect + "\"; give \"spring\" or \"quartz\"");
    if (expression.startsWith("@")) return job.cron(expression, zone);
    if (dialect.equalsIgnoreCase("quartz")) return job.cron(expression, zone, CronDialect.QUARTZ);
    var given = expression.toUpperCase(Locale.ROOT).split("\\s+");
    Assert.isTrue(given.length != 7, "\"" + expression + "\" has a year, but Spring has 6 fields; set dialect = \"quartz\"");
    CronExpression.parse(expression);
    var fields = Stream.of(given).map(field -> field.replace('?', '*')).toList();
    var time = Stream.of(SECOND, MINUTE, HOUR).map(field -> field.normalized(fields.get(field.ordinal()))).collect(Collectors.joining(" "));
    var day = dayOf(fields.get(DAY.ordinal()));
    var month = MONTH.normalized(fields.get(MONTH.ordinal()));
    var weekdays = weekdaysOf(fields.get(WEEKDAY.ordinal()));
    Assert.isTrue(day.equals("*") || weekdays.equals(List.of("*")),
        "\"" + expression + "\" restricts both the day and the weekday; give one, such as * and MON#1 for the first Monday");
    if (day.contains("W") || day.contains("L-")) {
      warnOfQuartzDays(time, day, warn);
      // Quartz has no steps of names, and no ranges between a name and a number.
      var quartzMonth = month.matches(".*([A-Z]/|[A-Z]-\\d|\\d-[A-Z]).*") ? MONTH.listed(month) : month;
      return job.cron(String.join(" ", time, day, quartzMonth, "?"), zone, CronDialect.QUARTZ);
    }
    var expressions = weekdays.stream().map(weekday -> String.join(" ", time, day, month, weekday)).toList();
    return job.cron(String.join("; ", expressions), zone, CronDialect.NODE);
  }

  private static String dayOf(String field) {
    var plain = itemsOf(field, "[^LW]*");
    var items = new ArrayList<String>();
    if (!plain.isEmpty()) {
      if (DAY.hasAll(String.join(",", plain))) return "*";
      items.add(DAY.normalized(String.join(",", plain)));
    }
    items.addAll(itemsOf(field, ".*[LW].*"));
    // A field that needs no change keeps its order, so that its stored schedule stays unchanged.
    var normalized = String.join(",", items);
    return Stream.of(normalized.split(",")).sorted().toList().equals(Stream.of(field.split(",")).sorted().toList()) ? field : normalized;
  }

  /**
   * Returns the weekday field of each expression that is needed, because the scheduler takes no # in a list. Plain days become
   * names: Spring's numbers, ranges and steps differ from those of each dialect.
   */
  private static List<String> weekdaysOf(String field) {
    var plain = String.join(",", itemsOf(field, "[^L#]*"));
    var items = new ArrayList<String>();
    if (!plain.isEmpty()) {
      if (WEEKDAY.hasAll(plain)) return List.of("*");
      for (int day : WEEKDAY.valuesOf(plain)) items.add(DayOfWeek.of(day).name().substring(0, 3));
    }
    var lastWeekdays = new HashSet<List<Integer>>();
    for (var item : itemsOf(field, ".*L")) {
      if (lastWeekdays.add(WEEKDAY.valuesOf(item.replace("L", "")))) items.add(item);
    }
    var fields = new ArrayList<>(itemsOf(field, ".*#.*"));
    if (!items.isEmpty()) fields.add(String.join(",", items));
    return fields;
  }

  private static List<String> itemsOf(String field, String pattern) {
    return Stream.of(field.split(",")).filter(item -> item.matches(pattern)).distinct().toList();
  }

  /** Returns why a valid expression needs a dialect, if it does. A ? suggests Quartz, whose weekday 1 is Sunday. */
  static Optional<String> ambiguityOf(String expression) {
    var given = expression.split("\\s+");
    if (given.length != 6 || !given[DAY.ordinal()].equals("?")) return Optional.empty();
    var found = WEEKDAY_NUMBER.matcher(given[WEEKDAY.ordinal()]);
    if (!found.find()) return Optional.empty();
    int number = Integer.parseInt(found.group());
    var inQuartz = number == 0 ? "does not exist" : "is " + DayOfWeek.SATURDAY.plus(number);
    return Optional.of("weekday " + number + " is " + DayOfWeek.SUNDAY.plus(number) + " in Spring, but " + inQuartz
        + " in Quartz; write the day's name, or set dialect = \"quartz\" or \"spring\"");
  }

  private static void warnOfQuartzDays(String time, String day, Consumer<String> warn) {
    var hasSeveralTimes = !time.matches("\\d+ \\d+ \\d+");
    if (EDGE_OF_MONTH.matcher(day).find() || hasSeveralTimes && day.matches(".*\\dW.*"))
      warn.accept("the day " + day + " follows the rules of Quartz, so some times differ from Spring's; check them with"
          + " lts schedule preview, and set dialect = \"quartz\" to accept them");
  }
}
