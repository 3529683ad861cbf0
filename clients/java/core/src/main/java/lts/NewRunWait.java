package lts;

import java.time.Clock;
import java.util.UUID;

/** The wait of a lookup for a run with a new id. Another process may have put its job into lts_submit a moment ago. */
final class NewRunWait {
  private static final long MAX_AGE_MS = 5_000;
  private static final long WAIT_MS = 2_000;

  private final long until;

  /** The age of the id counts on {@code clock}, and the wait in real time from now. */
  NewRunWait(String id, Clock clock) {
    var isNew = JobChecks.isId(id) && clock.millis() - (UUID.fromString(id).getMostSignificantBits() >>> 16) < MAX_AGE_MS;
    until = Time.now() + (isNew ? WAIT_MS : 0);
  }

  /** Whether a lookup that has found no run is to be repeated. */
  boolean lasts() {
    return Time.now() < until;
  }
}
