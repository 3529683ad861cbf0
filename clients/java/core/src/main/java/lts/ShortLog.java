package lts;

import java.util.ArrayList;
import java.util.List;
import lts.proto.LogLine;

/** Keeps the first lines of an attempt for a moment, so that those of a short one travel with its end. */
final class ShortLog {
  private static final int MAX_LINES = 32;
  /** It is low, so that a proxy never refuses a result for its lines. */
  private static final int MAX_BYTES = 2_048;

  /** Null once it is closed. */
  private List<LogLine> lines = new ArrayList<>();
  private int bytes;

  /** Returns false if the line must go to the backlog. */
  synchronized boolean offer(LogLine line) {
    if (lines == null || lines.size() == MAX_LINES) return false;
    bytes += line.getSerializedSize();
    return bytes <= MAX_BYTES && lines.add(line);
  }

  /** Returns the lines, and takes no further ones. */
  synchronized List<LogLine> close() {
    var kept = lines == null ? List.<LogLine>of() : lines;
    lines = null;
    return kept;
  }
}
