package lts;

/** What a schedule does with a time on a closed day of its {@link NewJob#calendar(String, CalendarShift) calendar}. */
public enum CalendarShift {
  /** Moves it to the next open day. */
  NEXT,
  /** Moves it to the previous open day. */
  PREVIOUS,
  /** Leaves it out, so its period gets no run. */
  SKIP
}
