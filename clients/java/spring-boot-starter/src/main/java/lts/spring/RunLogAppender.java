package lts.spring;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.ThrowableProxyUtil;
import ch.qos.logback.core.UnsynchronizedAppenderBase;
import lts.JobContext;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Copies what runners log with Logback to the logs of their runs. */
final class RunLogAppender extends UnsynchronizedAppenderBase<ILoggingEvent> {
  private static final String NAME = "lts";

  /** Adds one appender to the root logger, however many contexts the JVM has. */
  static synchronized void install() {
    if (!(LoggerFactory.getILoggerFactory() instanceof LoggerContext logback)) return;
    var root = logback.getLogger(Logger.ROOT_LOGGER_NAME);
    if (root.getAppender(NAME) != null) return;
    var appender = new RunLogAppender();
    appender.setName(NAME);
    appender.setContext(logback);
    appender.start();
    root.addAppender(appender);
  }

  @Override
  protected void append(ILoggingEvent line) {
    JobContext.current().ifPresent(job -> {
      var trace = line.getThrowableProxy() == null ? "" : "\n" + ThrowableProxyUtil.asString(line.getThrowableProxy());
      var level = switch (line.getLevel().toInt()) {
        case Level.ERROR_INT -> System.Logger.Level.ERROR;
        case Level.WARN_INT -> System.Logger.Level.WARNING;
        case Level.INFO_INT -> System.Logger.Level.INFO;
        default -> System.Logger.Level.DEBUG;
      };
      job.log(level, line.getFormattedMessage() + trace);
    });
  }
}
