/** The runners of all programs, as a module for `lts task-tracker`. */
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { setImmediate } from 'node:timers/promises';
import type { Runner, Runners } from '../../../../services/task-tracker/index.ts';
import { programs } from './all.ts';
import { loadLibrary } from '../../../harness/programs/program.ts';
import { Records } from '../../../harness/programs/records.ts';

const { TEST_RELEASE: root = '', TEST_RECORDS: folder = '' } = process.env;
const library = await loadLibrary(root);
const server = createServer((_, response) => response.end('{}')).unref();
await once(server.listen(0, '127.0.0.1'), 'listening');
const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;

const deployment = new Records(folder, 'deployment');
const isReplaced = deployment.has('planned') && !deployment.has('watched');
let endGrace: () => void;
const graceEnd = new Promise<void>((resolve) => (endGrace = resolve));

/** Notices the end of the grace time for all programs, whose own signals must stay untouched. */
const watchGrace: Runner = async ({ signal }) => {
  if (!isReplaced) return;
  deployment.set('watched');
  await once(signal, 'abort');
  endGrace();
};

const tables = Object.entries(programs).map(([name, program]) => {
  const records = new Records(folder, name);
  const act = async (effect: string): Promise<void> => {
    records.add(effect);
    if (isReplaced && effect === program.deployAt) await graceEnd;
    await setImmediate();
  };
  return program.runners({ ...library, records, act, url });
});

export const runners: Runners = Object.assign({ deployment: watchGrace }, ...tables) as Runners;
