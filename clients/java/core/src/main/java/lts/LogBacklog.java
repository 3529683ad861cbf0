package lts;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import lts.proto.LogLevel;
import lts.proto.LogLine;

/**
 * The log lines of one attempt that the server has not taken yet. If too many wait, a gap opens between the oldest and the newest.
 * Only the oldest are sent.
 */
final class LogBacklog {
  /** Room for the oldest lines. A line takes 1 for each KiB that it begins. */
  private static final int OLDEST_ROOM = 10_000;
  private static final int NEWEST_ROOM = 20_000;
  /** Replaces both while the lines of all attempts take too much memory. */
  private static final int CROWDED_ROOM = 100;
  /** Maximum warnings, and errors, that stay of one gap. */
  private static final int MAX_SPARED = 1_000;
  /** Approximate memory of a line besides its text. */
  private static final int LINE_BYTES = 100;

  final ArrayDeque<LogLine> oldest = new ArrayDeque<>();
  /** Approximate memory of all lines. */
  int bytes;
  /** Calls that have failed since the result was stored. */
  int lateFailures;

  private final ArrayDeque<LogLine> newest = new ArrayDeque<>();
  /** The warnings and errors of the gap. */
  private final List<LogLine> spared = new ArrayList<>();
  private int oldestSize;
  private int newestSize;
  private int warnings;
  private int errors;
  private long dropped;

  void add(LogLine line, boolean isCrowded) {
    bytes += bytesOf(line);
    if (newest.isEmpty() && oldestSize < (isCrowded ? CROWDED_ROOM : OLDEST_ROOM)) {
      addOldest(line);
      return;
    }
    newest.add(line);
    newestSize += sizeOf(line);
    while (newestSize > (isCrowded ? CROWDED_ROOM : NEWEST_ROOM) && newest.size() > 1) widenGap();
  }

  void removeFirst(int count) {
    for (int done = 0; done < count; done++) {
      var line = oldest.remove();
      oldestSize -= sizeOf(line);
      bytes -= bytesOf(line);
    }
    if (oldest.isEmpty()) closeGap();
  }

  static int bytesOf(LogLine line) {
    return line.getSerializedSize() + LINE_BYTES;
  }

  private void addOldest(LogLine line) {
    oldest.add(line);
    oldestSize += sizeOf(line);
  }

  private void widenGap() {
    var line = newest.remove();
    newestSize -= sizeOf(line);
    var isSpared = switch (line.getLevel()) {
      case LOG_LEVEL_WARN -> ++warnings <= MAX_SPARED;
      case LOG_LEVEL_ERROR -> ++errors <= MAX_SPARED;
      default -> false;
    };
    if (isSpared) {
      spared.add(line);
    } else {
      dropped++;
      bytes -= bytesOf(line);
    }
  }

  private void closeGap() {
    spared.forEach(this::addOldest);
    if (dropped > 0) {
      var mark = LogLine.newBuilder().setAt(newest.getFirst().getAt()).setLevel(LogLevel.LOG_LEVEL_WARN).setTruncated(true)
          .setText(dropped + " lines were dropped: they came faster than the worker could send them").build();
      bytes += bytesOf(mark);
      addOldest(mark);
    }
    newest.forEach(this::addOldest);
    spared.clear();
    newest.clear();
    newestSize = 0;
    warnings = 0;
    errors = 0;
    dropped = 0;
  }

  private static int sizeOf(LogLine line) {
    return line.getText().length() / 1024 + 1;
  }
}
