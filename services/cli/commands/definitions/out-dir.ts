import { mkdirSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { messageOf } from '../../../../shared/errors/lts-error.ts';
import { maxDefinitionsMiB } from '../../job-input/yaml/read-entries.ts';
import { UsageError } from '../../usage-error.ts';

/** Size at which the next file begins. The rest of the limit is for the last entry, and for edits. */
const fileBytes = (maxDefinitionsMiB / 4) * 1024 * 1024;

/**
 * Writes files that `lts apply` can read. The folder must be empty, since older files would be applied with them.
 *
 * @param lists the YAML of each entry, by the name of its list
 */
export function writeDefinitionFiles(folder: string, lists: Readonly<Record<string, readonly string[]>>): void {
  try {
    mkdirSync(folder, { recursive: true });
    if (readdirSync(folder).length > 0) throw new Error('it is not empty');
    for (const [list, texts] of Object.entries(lists))
      for (const [at, file] of filesOf(texts).entries())
        writeFileSync(
          join(folder, `${list}-${String(at + 1).padStart(3, '0')}.yaml`),
          `${list}:\n${file.join('\n')}\n`,
          { mode: 0o600 },
        );
  } catch (error) {
    throw new UsageError(`cannot write to --out-dir ${folder}: ${messageOf(error)}`);
  }
}

function filesOf(texts: readonly string[]): string[][] {
  const files: string[][] = [];
  let bytes = fileBytes;
  for (const text of texts) {
    if (bytes >= fileBytes) {
      files.push([]);
      bytes = 0;
    }
    files.at(-1)?.push(text);
    bytes += Buffer.byteLength(text);
  }
  return files;
}
