import static org.quartz.CalendarIntervalScheduleBuilder.calendarIntervalSchedule;
import static org.quartz.DailyTimeIntervalScheduleBuilder.dailyTimeIntervalSchedule;
import static org.quartz.DateBuilder.IntervalUnit.*;
import static org.quartz.SimpleScheduleBuilder.*;

import java.sql.DriverManager;
import java.time.Instant;
import java.util.*;
import java.util.concurrent.Semaphore;
import org.quartz.*;
import org.quartz.impl.StdSchedulerFactory;
import org.quartz.impl.matchers.GroupMatcher;
import org.quartz.spi.OperableTrigger;

/** Lets Quartz fill the PostgreSQL at a JDBC address. Prints a line for each stored trigger: its name and next 100 times. */
public class QuartzStore {
  /** A Friday, two days before the clocks of Europe go forward. */
  static final String SPRING = "2035-03-23T09:00:00Z";
  /** A Friday, two days before they go back. */
  static final String AUTUMN = "2035-10-26T09:00:00Z";
  static final Semaphore fires = new Semaphore(0);
  static Scheduler scheduler;

  public static class Report implements Job {
    public void execute(JobExecutionContext context) {
      fires.release();
    }
  }

  public static void main(String[] args) throws Exception {
    TimeZone.setDefault(TimeZone.getTimeZone("Europe/Berlin"));
    scheduler = open(args[0]);
    try {
      var job = JobBuilder.newJob(Report.class).withIdentity("report").storeDurably();
      scheduler.addJob(job.usingJobData("title", "日报, \"all\"").usingJobData("days", 7).build(), false);
      addCron();
      addSimple();
      addDaily();
      addCalendar();
      addAndFire();
      for (var key : scheduler.getTriggerKeys(GroupMatcher.anyTriggerGroup())) {
        var line = new StringBuilder(key.getName());
        for (Date time : TriggerUtils.computeFireTimes((OperableTrigger) scheduler.getTrigger(key), null, 100))
          line.append(' ').append(time.getTime());
        System.out.println(line);
      }
    } finally {
      scheduler.shutdown(true);
    }
  }

  static Scheduler open(String url) throws Exception {
    try (var schema = Scheduler.class.getResourceAsStream("impl/jdbcjobstore/tables_postgres.sql");
        var connection = DriverManager.getConnection(url)) {
      connection.createStatement().execute(new String(schema.readAllBytes()));
    }
    var settings = new Properties();
    Map.of(
            "scheduler.instanceName", "shop",
            "threadPool.threadCount", "1",
            "jobStore.class", "org.quartz.impl.jdbcjobstore.JobStoreTX",
            "jobStore.driverDelegateClass", "org.quartz.impl.jdbcjobstore.PostgreSQLDelegate",
            "jobStore.misfireThreshold", "1800000",
            "jobStore.dataSource", "main",
            "dataSource.main.provider", "hikaricp",
            "dataSource.main.driver", "org.postgresql.Driver",
            "dataSource.main.URL", url)
        .forEach((name, value) -> settings.put("org.quartz." + name, value));
    return new StdSchedulerFactory(settings).getScheduler();
  }

  static void addCron() throws Exception {
    add("cron-weekdays", SPRING, cron("0 15 10 ? * MON-FRI", "America/New_York"));
    add("cron-offset", SPRING, cron("30 0/20 9-17 * * ?", "GMT+08:00"));
    add("cron-short-zone", SPRING, cron("0 0 9 ? * 1", "PST"));
    add("cron-gap", SPRING, cron("0 30 2 * * ?", "Europe/Berlin"));
    add("cron-overlap", AUTUMN, cron("0 30 2 * * ?", "Europe/Berlin"));
    add("cron-steps-gap", SPRING, cron("0 0/30 * * * ?", "Europe/Berlin"));
    add("cron-steps-overlap", AUTUMN, cron("0 0/30 * * * ?", "Europe/Berlin"));
    add("cron-wrapped", SPRING, cron("0 0 22-2 ? NOV-FEB FRI-MON", "Asia/Kolkata"));
    add("cron-last", SPRING, cron("0 0 23 L * ?", "Australia/Sydney"));
    add("cron-before-last", SPRING, cron("0 0 6 L-3 * ?", "UTC"));
    add("cron-first-and-last", SPRING, cron("0 0 6 1,L * ?", "UTC"));
    add("cron-last-weekday", SPRING, cron("0 0 18 LW * ?", "Europe/London"));
    add("cron-last-friday", SPRING, cron("0 0 12 ? * 6L", "Asia/Shanghai"));
    add("cron-near-1", SPRING, cron("0 0 8 1W * ?", "America/Chicago"));
    add("cron-near-15", SPRING, cron("0 0 9,18 15W * ?", "Asia/Tokyo"));
    add("cron-near-1-twice", SPRING, cron("0 0 9,18 1W * ?", "America/New_York"));
    add("cron-last-weekday-twice", SPRING, cron("0 0 9,18 LW * ?", "Europe/Berlin"));
    add("cron-near-31", SPRING, cron("0 0 8 31W * ?", "UTC"));
    add("cron-third-friday", SPRING, cron("0 0 10 ? * 6#3", "America/New_York"));
    add("cron-fifth-monday", SPRING, cron("0 0 10 ? * MON#5", "UTC"));
    add("cron-years", SPRING, cron("0 0 0 1 1/3 ? 2036-2038", "UTC"));
    add("cron-ends", SPRING, "2035-03-30T09:00:00Z", cron("0 0 9 * * ?", "UTC"));
  }

  static void addSimple() throws Exception {
    add("simple-once", SPRING, simpleSchedule());
    add("simple-forever", "2035-03-23T09:00:00.250Z", repeatMinutelyForever(90));
    add("simple-count", SPRING, repeatSecondlyForTotalCount(12, 45));
    add("simple-ends", SPRING, "2035-03-23T19:00:00Z", repeatHourlyForever());
  }

  static void addDaily() throws Exception {
    add("daily-office", SPRING, daily(9, 17, 50).onMondayThroughFriday());
    add("daily-weekend", SPRING, daily(8, 20, 240).onSaturdayAndSunday());
    add("daily-gap", SPRING, daily(0, 6, 45));
    add("daily-overlap", AUTUMN, daily(0, 6, 45));
    add("daily-whole-day", AUTUMN, dailyTimeIntervalSchedule().withIntervalInHours(5));
    add("daily-count", SPRING, daily(9, 17, 60).withRepeatCount(20));
    add("daily-ends", SPRING, "2035-03-27T10:00:00Z", daily(9, 17, 60));
    add("daily-from-gap", SPRING, daily(2, 6, 45));
    add("daily-from-overlap", AUTUMN, daily(2, 6, 45));
  }

  static void addCalendar() throws Exception {
    add("calendar-minutes", AUTUMN, every(70, MINUTE));
    add("calendar-hours", SPRING, every(5, HOUR));
    add("calendar-day", SPRING, every(1, DAY));
    add("calendar-week", SPRING, every(1, WEEK).inTimeZone(TimeZone.getTimeZone("America/New_York")));
    add("calendar-month", SPRING, every(1, MONTH));
    add("calendar-quarter", SPRING, every(3, MONTH));
    add("calendar-year", "2034-10-28T00:30:00Z", "2060-01-01T00:00:00Z", every(1, YEAR));
    add("calendar-ends", SPRING, "2035-03-30T08:00:00Z", every(1, DAY));
    add("calendar-overlap", "2035-10-26T00:30:00Z", every(1, DAY));
    add("calendar-month-overlap", "2035-09-28T00:30:00Z", "2036-09-01T00:00:00Z", every(1, MONTH));
    add("calendar-gap", "2035-03-23T01:30:00Z", every(1, DAY));
    var sameHour = every(1, DAY).preserveHourOfDayAcrossDaylightSavings(true);
    add("calendar-same-hour-overlap", "2035-10-26T00:30:00Z", sameHour);
    add("calendar-same-hour-gap", "2035-03-23T01:30:00Z", sameHour);
    add("calendar-skipped-gap", "2035-03-23T01:30:00Z", sameHour.skipDayIfHourDoesNotExist(true));
    add("calendar-two-weeks", SPRING, every(2, WEEK));
  }

  /** Adds triggers that are in use: each has fired once. */
  static void addAndFire() throws Exception {
    String now = DateBuilder.evenSecondDateBefore(new Date()).toInstant().toString();
    add("fired-count", now, repeatHourlyForTotalCount(5));
    add("fired-forever", now, repeatHourlyForever(7));
    add("fired-calendar", now, every(1, DAY).inTimeZone(TimeZone.getTimeZone("Asia/Shanghai")));
    scheduler.start();
    fires.acquire(3);
    scheduler.standby();
  }

  static CronScheduleBuilder cron(String expression, String zone) {
    return CronScheduleBuilder.cronSchedule(expression).inTimeZone(TimeZone.getTimeZone(zone));
  }

  static DailyTimeIntervalScheduleBuilder daily(int fromHour, int toHour, int minutes) {
    var schedule = dailyTimeIntervalSchedule().withIntervalInMinutes(minutes);
    return schedule.startingDailyAt(new TimeOfDay(fromHour, 0)).endingDailyAt(new TimeOfDay(toHour, 0));
  }

  static CalendarIntervalScheduleBuilder every(int count, DateBuilder.IntervalUnit unit) {
    return calendarIntervalSchedule().withInterval(count, unit);
  }

  static void add(String name, String start, ScheduleBuilder<?> schedule) throws Exception {
    add(name, start, null, schedule);
  }

  static void add(String name, String start, String end, ScheduleBuilder<?> schedule) throws Exception {
    var trigger = TriggerBuilder.newTrigger().withIdentity(name).forJob("report").usingJobData("trigger", name);
    trigger.startAt(Date.from(Instant.parse(start)));
    if (end != null) trigger.endAt(Date.from(Instant.parse(end)));
    scheduler.scheduleJob(trigger.withSchedule(schedule).build());
  }
}
