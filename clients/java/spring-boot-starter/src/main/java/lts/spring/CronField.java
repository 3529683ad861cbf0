package lts.spring;

import java.time.LocalDateTime;
import java.time.temporal.ChronoField;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.springframework.scheduling.support.CronExpression;

/** The fields of a cron expression, in their order. Spring itself is asked for the values that a text of a field stands for. */
enum CronField {
  SECOND(ChronoField.SECOND_OF_MINUTE),
  MINUTE(ChronoField.MINUTE_OF_HOUR),
  HOUR(ChronoField.HOUR_OF_DAY),
  DAY(ChronoField.DAY_OF_MONTH),
  MONTH(ChronoField.MONTH_OF_YEAR),
  WEEKDAY(ChronoField.DAY_OF_WEEK);

  /** The start of a year, of a month with 31 days, and of a week. */
  private static final LocalDateTime A_MONDAY = LocalDateTime.of(2024, 1, 1, 0, 0);

  private final ChronoField unit;

  CronField(ChronoField unit) {
    this.unit = unit;
  }

  /** Returns the values of a text without L, W and #, in ascending order. */
  List<Integer> valuesOf(String text) {
    var fields = new String[] {"*", "*", "*", "*", "*", "*"};
    fields[ordinal()] = text;
    var cron = CronExpression.parse(String.join(" ", fields));
    return IntStream.rangeClosed((int) unit.range().getMinimum(), (int) unit.range().getMaximum())
        .filter(value -> A_MONDAY.with(unit, value).equals(cron.next(A_MONDAY.with(unit, value).minusSeconds(1))))
        .boxed()
        .toList();
  }

  boolean hasAll(String text) {
    return valuesOf(text).size() == size();
  }

  /** Lists the values if the scheduler would refuse the text: Spring accepts items that overlap, and a step beyond its field. */
  String normalized(String text) {
    var items = text.split(",");
    var overlaps = Stream.of(items).mapToInt(item -> valuesOf(item).size()).sum() > valuesOf(text).size();
    var hasLongStep = Stream.of(items).anyMatch(item -> item.matches("[^-]+/\\d+") && Integer.parseInt(item.split("/")[1]) >= size());
    return overlaps || hasLongStep ? listed(text) : text;
  }

  /** Returns the values of a text as numbers and ranges. */
  String listed(String text) {
    var values = valuesOf(text);
    if (values.size() == size()) return "*";
    var ranges = new ArrayList<String>();
    for (int first : values) {
      if (values.contains(first - 1)) continue;
      int last = first;
      while (values.contains(last + 1)) last++;
      ranges.add(last == first ? "" + first : first + "-" + last);
    }
    return String.join(",", ranges);
  }

  private long size() {
    return unit.range().getMaximum() - unit.range().getMinimum() + 1;
  }
}
