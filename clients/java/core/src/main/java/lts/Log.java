package lts;

import java.lang.System.Logger.Level;

/** The library's own log. */
final class Log {
  private static final System.Logger LOGGER = System.getLogger("lts");

  /** Whether the JVM is exiting. By then, java.util.logging has closed its handlers. */
  static volatile boolean isExiting;

  private Log() {}

  static void write(Level level, String text) {
    if (isExiting) System.err.println(level + ": " + text);
    else LOGGER.log(level, text);
  }
}
