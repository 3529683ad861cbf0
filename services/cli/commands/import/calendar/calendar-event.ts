/** One occurrence of an event of a holiday file. */
export interface CalendarEvent {
  title: string;
  /** Local time of the start and of the exclusive end, as milliseconds since 1970 on a wall clock. */
  from: number;
  until: number;
  /** Whether it is a working day, if the file says so. Otherwise its title decides. */
  open?: boolean | undefined;
  /** The column that says that it is no holiday, without saying that it is a working day. */
  deniedBy?: string | undefined;
  isRecurring: boolean;
  /** Its cells or properties, by their names in lower case. */
  fields: ReadonlyMap<string, string>;
  /** The reason why its days are not known. The import stops unless the event is left out. */
  fault?: string | undefined;
}

/** Maximum number of occurrences in a file. */
export const maxEvents = 100_000;

/** Property with which Apple marks free days and make-up days. */
export const appleDayProperty = 'x-apple-special-day';
