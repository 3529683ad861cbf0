import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { accessFiles } from '../../../shared/access/access-folder.ts';
import { fileWarning } from '../../../shared/access/access-warnings.ts';
import { type Provider, readKeyFile } from '../../../shared/access/tokens/key-file.ts';
import { LastGood } from '../../../shared/access/last-good.ts';
import { LogThrottle } from '../../../shared/log/log-throttle.ts';
import type { Logger } from '../../../shared/log/logger.ts';
import type { Clock } from '../../../shared/time/clock.ts';

/**
 * Returns a function that reads the identity providers from keys.json, which is optional for the console. Throws
 * CONFIG_INVALID.
 */
export function providersOf(folder: string | undefined, log: Logger, clock: Clock): () => readonly Provider[] {
  const read = (): Provider[] =>
    folder !== undefined && existsSync(join(folder, accessFiles.keys)) ? readKeyFile(folder).providers : [];
  const file = new LastGood(read, clock);
  const throttle = new LogThrottle(clock);
  return () => {
    const { value, problem } = file;
    if (problem !== undefined && throttle.shouldLog(problem)) log.warn('access.warning', { ...fileWarning(problem) });
    return value;
  };
}
