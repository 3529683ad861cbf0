// Syncs a file repeatedly while another thread writes it. A single sync at the end of a backup would delay the commits
// of a tracker on the same disk.
import { closeSync, fdatasyncSync, openSync } from 'node:fs';
import { workerData } from 'node:worker_threads';
import { systemClock } from '../../../../../shared/time/clock.ts';

/** Pause between two syncs. */
const pauseMs = 30;

const { file } = workerData as { file: string };

for (;;) {
  await systemClock.sleep(pauseMs);
  try {
    const open = openSync(file, 'r');
    fdatasyncSync(open);
    closeSync(open);
  } catch {
    // The file may be missing at the moment. The writer reports a failing disk.
  }
}
