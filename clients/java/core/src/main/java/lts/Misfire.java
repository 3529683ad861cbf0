package lts;

/** What a schedule does with the times that have passed while no scheduler could fire. */
public enum Misfire {
  /** Runs none of them. */
  SKIP,
  /** Runs the newest one. This is the default. */
  FIRE_ONCE,
  /** Runs each of the newest 100. */
  FIRE_ALL
}
