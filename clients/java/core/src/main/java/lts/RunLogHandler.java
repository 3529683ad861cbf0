package lts;

import java.util.logging.Handler;
import java.util.logging.Level;
import java.util.logging.LogRecord;
import java.util.logging.SimpleFormatter;

/** Copies what runners log with java.util.logging to the logs of their runs. */
public final class RunLogHandler extends Handler {
  public RunLogHandler() {
    setFormatter(new SimpleFormatter());
  }

  @Override
  public void publish(LogRecord line) {
    var job = JobContext.CURRENT.get();
    if (job == null || !isLoggable(line)) return;
    var trace = line.getThrown() == null ? "" : "\n" + Outcomes.describe(line.getThrown());
    job.log(levelOf(line.getLevel().intValue()), getFormatter().formatMessage(line) + trace);
  }

  /** The worker sends the lines, so there is nothing to flush or close. */
  @Override
  public void flush() {}

  @Override
  public void close() {}

  private static System.Logger.Level levelOf(int value) {
    if (value >= Level.SEVERE.intValue()) return System.Logger.Level.ERROR;
    if (value >= Level.WARNING.intValue()) return System.Logger.Level.WARNING;
    return value >= Level.INFO.intValue() ? System.Logger.Level.INFO : System.Logger.Level.DEBUG;
  }
}
