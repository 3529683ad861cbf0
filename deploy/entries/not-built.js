// Takes the place of each library while the package is not built.
//
// The entries beside this file import `#built/NAME`, which Node.js looks up in the nearest package.json. That of the
// root leads here. The build writes one into this folder, which leads to dist/.
import { existsSync } from 'node:fs';
import { join } from 'node:path';

// All names of the libraries. Node.js checks imported names before it runs any module, and would report a missing one.
export let DoNotRetry, JobClient, JobFailed, LtsError, Outcome, Postpone, RetryLater, RunAborted, Scheduler, StepFailed;
export let TaskTracker, createLogger, durable, jobType, joinMetrics, newId, outboxRow, outboxSchema, runOnce, stream;
export let PartFailed, testScheduler, withHooks;

const root = join(import.meta.dirname, '../..');
const remedy = existsSync(join(root, 'deploy/build.mjs'))
  ? `Run \`npm ci\` in ${root}`
  : 'It was packed or installed with scripts turned off. Run `npm pack` in a clone, and install that file';
throw new Error(`light-task-scheduler is not built. ${remedy}.`);
