// The entry of the writer's and the reader's thread.
import { type MessagePort, parentPort, workerData } from 'node:worker_threads';
import { systemClock } from '../../../../../shared/time/clock.ts';
import { loadRole } from './load-role.ts';
import type { ThreadStart } from './store-thread.ts';

const { role, data } = workerData as ThreadStart;
(await loadRole(role))(parentPort as MessagePort, data, systemClock);
