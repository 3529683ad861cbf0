import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { accessFiles } from '../../../shared/access/access-folder.js';
import { fileWarning } from '../../../shared/access/access-warnings.js';
import { type Provider, readKeyFile } from '../../../shared/access/tokens/key-file.js';
import { LastGood } from '../../../shared/access/last-good.js';
import { LogThrottle } from '../../../shared/log/log-throttle.js';
import type { Logger } from '../../../shared/log/logger.js';
import type { Clock } from '../../../shared/time/clock.js';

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
