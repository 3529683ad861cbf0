import { JobClient } from '../../../services/job-client/index.ts';
import { systemClock } from '../../../shared/time/clock.ts';
import { serve } from '../frame/child.ts';
import { machineNow } from '../frame/machine-clock.ts';
import type { LtsSettings } from './settings.ts';
import { type TimedJobs, timedJob, type TimedSettings } from './timed-jobs.ts';

const perCall = 1_000;
const callsInFlight = 4;
const tickMs = 20;
/** Maximum number of edits in flight, which protects a slow tracker. */
const maxEdits = 2_000;

/** Number of additions, changes and deletions a second, and the number of the first schedule. */
export interface EditOrder {
  perSecond: number;
  first: number;
}

let client: JobClient | undefined;
let settings: TimedSettings = { groups: 1, payload: '' };
let editing: { stopped: boolean; ended: Promise<number> } | undefined;

const opened = (): JobClient => {
  if (client === undefined) throw new Error('the producer is not open');
  return client;
};

const accepted = new Set(['SUBMIT_OUTCOME_ACCEPTED', 'SUBMIT_OUTCOME_REPLACED']);

/** Submits all jobs, and returns how many were acked a second. */
async function submit(jobs: TimedJobs): Promise<number> {
  const begun = machineNow();
  let next = 0;
  const caller = async (): Promise<void> => {
    while (next < jobs.count) {
      const from = next;
      next = Math.min(jobs.count, from + perCall);
      const results = await opened().submitMany(
        Array.from({ length: next - from }, (_, i) => timedJob(jobs, from + i, settings)),
      );
      const refused = results.find(({ outcome }) => !accepted.has(outcome as string));
      if (refused !== undefined)
        throw new Error(`a job was not accepted: ${refused.outcome} ${refused.reason ?? ''} ${refused.message ?? ''}`);
    }
  };
  await Promise.all(Array.from({ length: callsInFlight }, caller));
  return (jobs.count / (machineNow() - begun)) * 1_000;
}

/**
 * Adds each schedule, replaces it a second later and deletes it after another one. Returns the acked edits a second.
 */
async function edit({ perSecond, first }: EditOrder, order: { stopped: boolean }): Promise<number> {
  const begun = machineNow();
  const behind = Math.ceil(perSecond / 3);
  const onTheWay = new Set<Promise<void>>();
  /** The last call for each schedule, for which the next one waits. */
  const last = new Map<number, Promise<void>>();
  let acked = 0;
  let failed: unknown;
  const one = async (step: number, number: number, before: Promise<void> | undefined): Promise<void> => {
    await before;
    const job = timedJob({ kind: 'far', first, count: 1_000_000, at: systemClock.now() }, number, settings);
    if (step % 3 === 2) await opened().schedules.delete({ task_id: job.task_id, node_group: job.node_group });
    else await opened().submit({ ...job, replace_on_exist: step % 3 === 1 });
    acked += 1;
  };
  const send = (step: number): void => {
    const number = Math.floor(step / 3) - (step % 3) * behind;
    if (number < 0) return;
    const call = one(step, number, last.get(number))
      .catch((error: unknown) => (failed = error))
      .then(() => void onTheWay.delete(call));
    onTheWay.add(call);
    if (step % 3 === 2) last.delete(number);
    else last.set(number, call);
  };
  for (let step = 0; !order.stopped && failed === undefined; await systemClock.sleep(tickMs)) {
    for (const due = ((machineNow() - begun) * perSecond) / 1_000; step < due && onTheWay.size < maxEdits; step++)
      send(step);
  }
  await Promise.all(onTheWay);
  if (failed !== undefined) throw failed;
  return (acked / (machineNow() - begun)) * 1_000;
}

serve({
  open({ trackers, ...shared }: Pick<LtsSettings, 'trackers'> & TimedSettings) {
    settings = shared;
    client = new JobClient({ trackers, submitTimeout: 60_000 });
  },
  submit,
  startEdits(order: EditOrder) {
    const state = { stopped: false, ended: Promise.resolve(0) };
    state.ended = edit(order, state);
    editing = state;
  },
  endEdits(): Promise<number> {
    if (editing === undefined) throw new Error('nothing is edited');
    editing.stopped = true;
    return editing.ended;
  },
  close: () => client?.close(),
});
