import { rereadable } from '../../job-input/lines.ts';
import { UsageError } from '../../usage-error.ts';

/** Lets `read` open a file, or standard input for `-`, as often as it needs. Adds the name to errors about a line. */
export async function withInputFile<T>(file: string, read: (path: string, name: string) => Promise<T>): Promise<T> {
  const name = file === '-' ? 'standard input' : file;
  using input = await rereadable(file);
  try {
    return await read(input.path, name);
  } catch (error) {
    const lacksName = error instanceof UsageError && /^line \d/.test(error.message);
    throw lacksName ? new UsageError(`${name}: ${error.message}`) : error;
  }
}
