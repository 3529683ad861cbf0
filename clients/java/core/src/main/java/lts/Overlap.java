package lts;

/** What a schedule does at a time when its previous run has not ended. */
public enum Overlap {
  /** Skips the new time. This is the default. */
  DISCARD_LATER,
  /** Starts the new run after the previous one. One run can wait, and further times are skipped. */
  SERIAL,
  /** Cancels the previous run, and then starts the new one. */
  COVER_EARLY,
  /** Starts the new run beside the previous one. */
  CONCURRENT
}
