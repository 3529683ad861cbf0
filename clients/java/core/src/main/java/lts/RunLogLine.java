package lts;

import java.lang.System.Logger.Level;
import java.time.Instant;
import lts.proto.LogLevel;
import lts.proto.LogLine;

/** A line of {@link Run#logs}. */
public record RunLogLine(Instant at, int attempt, Level level, String text) {
  static RunLogLine of(LogLine line) {
    var level = switch (line.getLevel()) {
      case LOG_LEVEL_ERROR -> Level.ERROR;
      case LOG_LEVEL_WARN -> Level.WARNING;
      case LOG_LEVEL_DEBUG -> Level.DEBUG;
      default -> Level.INFO;
    };
    return new RunLogLine(Instant.ofEpochMilli(line.getAt()), line.getAttempt(), level, line.getText());
  }

  static LogLevel toContract(Level level) {
    return switch (level) {
      case ERROR -> LogLevel.LOG_LEVEL_ERROR;
      case WARNING -> LogLevel.LOG_LEVEL_WARN;
      case INFO -> LogLevel.LOG_LEVEL_INFO;
      default -> LogLevel.LOG_LEVEL_DEBUG;
    };
  }
}
