// Writes shared/calendar/quartz-calendars.fixture.tsv: ten years of fires, as Quartz computes them.
// java -cp /usr/share/java/quartz2.jar:/usr/share/java/slf4j-api.jar test/features/calendars/QuartzCalendars.java
import java.security.MessageDigest;
import java.time.*;
import java.util.*;
import org.quartz.impl.calendar.*;
import org.quartz.impl.triggers.CronTriggerImpl;

public class QuartzCalendars {
  static org.quartz.Calendar calendar(String kind, TimeZone zone, org.quartz.Calendar base) throws Exception {
    switch (kind) {
      case "weekly":
        WeeklyCalendar weekly = new WeeklyCalendar(base, zone);
        for (int day : new int[] {7, 1}) weekly.setDayExcluded(day, true);
        return weekly;
      case "annual":
        AnnualCalendar annual = new AnnualCalendar(zone);
        for (int[] date : new int[][] {{1, 1}, {2, 29}, {12, 24}, {12, 25}, {12, 26}})
          annual.setDayExcluded(new GregorianCalendar(2028, date[0] - 1, date[1]), true);
        // With a base, Quartz would drop the dates that the base excludes in the year above.
        annual.setBaseCalendar(base);
        return annual;
      case "holiday":
        HolidayCalendar holiday = new HolidayCalendar(base, zone);
        for (String date : List.of("2026-03-29", "2026-10-25", "2027-03-14", "2030-04-19", "2030-04-20", "2035-12-31"))
          holiday.addExcludedDate(Date.from(LocalDate.parse(date).atTime(12, 0).atZone(zone.toZoneId()).toInstant()));
        return holiday;
      case "daily":
        DailyCalendar daily = new DailyCalendar(base, "11:00:00", "14:00:00");
        daily.setTimeZone(zone);
        return daily;
      case "monthly":
        MonthlyCalendar monthly = new MonthlyCalendar(base, zone);
        for (int day : new int[] {1, 15, 31}) monthly.setDayExcluded(day, true);
        return monthly;
      case "cron":
        return new CronCalendar(base, "* * 0-7,18-23 ? * MON-FRI", zone);
      default:
        return calendar("daily", zone, calendar("holiday", zone, calendar("annual", zone, calendar("weekly", zone, null))));
    }
  }

  public static void main(String[] args) throws Exception {
    System.out.println("# calendar\tzone\texpression\tfires from 2026 to 2035 (UTC)\tSHA-256 of their milliseconds, each with a line end. Computed with Quartz 2.3.2.");
    for (String kind : List.of("weekly", "annual", "holiday", "daily", "monthly", "cron", "chain"))
      for (String name : List.of("Europe/Berlin", "America/New_York", "Asia/Shanghai"))
        for (String expression : List.of("0 30 1,2 * * ?", "0 0 11,14,17 ? * MON,SAT", "0 0 9,18 L * ?")) {
          TimeZone zone = TimeZone.getTimeZone(name);
          org.quartz.Calendar calendar = calendar(kind, zone, null);
          CronTriggerImpl trigger = new CronTriggerImpl();
          trigger.setTimeZone(zone);
          trigger.setCronExpression(expression);
          trigger.setStartTime(Date.from(Instant.parse("2026-01-01T00:00:00Z")));
          MessageDigest digest = MessageDigest.getInstance("SHA-256");
          int count = 0;
          Date end = Date.from(Instant.parse("2036-01-01T00:00:00Z"));
          for (Date at = trigger.computeFirstFireTime(calendar); at != null && at.before(end); at = trigger.getNextFireTime()) {
            digest.update((at.getTime() + "\n").getBytes());
            count++;
            trigger.triggered(calendar);
          }
          System.out.println(String.join("\t", kind, name, expression, "" + count, HexFormat.of().formatHex(digest.digest())));
        }
  }
}
