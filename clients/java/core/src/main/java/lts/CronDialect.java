package lts;

/** How {@link NewJob#cron(String, java.time.ZoneId, CronDialect)} reads an expression. */
public enum CronDialect {
  /** Five fields. Sunday is 0 or 7. */
  UNIX,
  /** Six or seven fields, with the seconds first. Sunday is 1. */
  QUARTZ,
  /** Five or six fields. Sunday is 0 or 7, as in Spring. */
  NODE
}
