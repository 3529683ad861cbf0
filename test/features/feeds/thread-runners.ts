import { existsSync } from 'node:fs';
import type { Runners } from '../../../services/task-tracker/index.ts';

export const runners: Runners = {
  /** Emits a value, blocks its thread until the file of its payload exists, and emits 3 MB more. */
  blocking: {
    thread: true,
    run: async ({ emit, job }) => {
      await emit('first');
      while (!existsSync(job.text())) Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 10);
      for (let i = 0; i < 100; i++) await emit([i, 'x'.repeat(30_000)]);
    },
  },
};
