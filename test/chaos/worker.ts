import { spawnSync } from 'node:child_process';
import { parseArgs } from 'node:util';
import { createLogger, TaskTracker } from '../../services/task-tracker/index.ts';
import { record } from '../checker/history.ts';
import { hostMs } from './host-clock.ts';
import { blockMs } from './plan.ts';
import { witnessRunners } from './runners.ts';

// One worker process of the chaos run: a TaskTracker for each of its groups.

const text = { type: 'string', default: '' } as const;
const { name, groups, trackers, data, history, slots } = parseArgs({
  options: { name: text, groups: text, trackers: text, data: text, history: text, slots: text },
}).values;
const workThreads = Number(slots);
const runners = witnessRunners(history);
const log = createLogger(name, 'info');
const workers = groups.split(',').map((nodeGroup) => {
  record(history, 'workers', { kind: 'worker', pid: process.pid, group: nodeGroup, workThreads });
  return new TaskTracker({
    trackers: trackers.split(','),
    nodeGroup,
    nodeId: name,
    runners,
    workThreads,
    resources: { cpu: 4 },
    dataDir: data,
    failStoreBytes: 2 * 1024 * 1024,
    graceMs: 2_000,
    log,
  });
});
// The fault `block`.
process.on('SIGUSR2', () => {
  const until = hostMs() + blockMs;
  while (hostMs() < until) spawnSync('sleep', ['1'], { env: { PATH: process.env['PATH'] } });
  record(history, 'workers', { kind: 'unblocked', pid: process.pid, at: Math.floor(hostMs()) });
});
const running = Promise.all(workers.map((worker) => worker.run()));
process.stdout.write('at work\n');
await Promise.all(workers.map((worker) => worker.connected));
process.stdout.write('connected\n');
await running;
