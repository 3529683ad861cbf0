import { readText, UnknownEncoding } from '../../../../../shared/text/read-text.ts';
import { rereadable } from '../../../job-input/lines.ts';
import { startOf } from '../../../job-input/csv-rows.ts';
import { readInput } from '../../../options/read-input.ts';
import { UsageError } from '../../../usage-error.ts';
import { withInputFile } from '../input-file.ts';
import type { CalendarEvent } from './calendar-event.ts';
import type { DateOrder } from './csv-cells.ts';
import type { GivenRoles } from './csv-columns.ts';
import { csvEvents } from './csv-events.ts';
import type { IcsOptions } from './ics-events.ts';

const maxIcsMiB = 16;
const maxCsvMiB = 256;

export interface HolidayFile {
  name: string;
  events: CalendarEvent[];
  /** The columns that were not read. Undefined for ICS. */
  unread?: string[];
}

export interface ReadOptions extends IcsOptions {
  encoding: string | undefined;
  dateOrder: DateOrder | undefined;
  roles: GivenRoles;
}

/** Reads all events of an ICS or CSV file. Throws UsageError. */
export function readHolidayFile(file: string, options: ReadOptions): Promise<HolidayFile> {
  return withInputFile(file, async (path, name) => {
    const start = await startOf(path);
    if (start.startsWith('PK\x03\x04'))
      throw new UsageError(`${name} is a workbook or a ZIP archive; save the table as CSV`);
    const isIcs = /^\s*BEGIN:VCALENDAR/i.test(start.replaceAll('\0', ''));
    const bytes = readInput(path, isIcs ? maxIcsMiB : maxCsvMiB, 'export fewer years');
    if (isIcs) {
      const { icsEvents, unfolded } = await import('./ics-events.ts');
      return { name, events: icsEvents(name, Buffer.from(decode(unfolded(bytes), name, options.encoding)), options) };
    }
    using copy = await rereadable(file, decode(bytes, name, options.encoding).replaceAll(/\r\n?/g, '\n'));
    return { name, ...(await csvEvents(copy.path, await startOf(copy.path), options.dateOrder, options.roles)) };
  });
}

/** Decodes a file. Valid Unicode is taken as such, so that one command can read files of both kinds. */
function decode(bytes: Buffer, name: string, encoding: string | undefined): string {
  const examples = 'such as shift_jis, gbk, big5 or windows-1252';
  try {
    return readText(bytes);
  } catch (error) {
    if (!(error instanceof UnknownEncoding)) throw error;
    if (encoding === undefined) throw new UsageError(`${name}: ${error.message}, or give its --encoding, ${examples}`);
  }
  try {
    const decoder = new TextDecoder(encoding, { fatal: true });
    return decoder.decode(bytes, { stream: true }) + decoder.decode();
  } catch (error) {
    throw new UsageError(
      error instanceof RangeError
        ? `--encoding ${encoding} is no encoding ${examples}`
        : `${name} is not ${encoding}; give another --encoding`,
    );
  }
}
