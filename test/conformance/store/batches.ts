import { expect, it } from 'vitest';
import type { Admit, Outcome, Transition } from '../../../services/job-tracker/store/transitions.ts';
import {
  admit,
  allPartitions,
  cancel,
  finish,
  OpenStore,
  otherWorker,
  retry,
  start,
  type StoreFixture,
  t0,
  worker,
} from './fixture.ts';

/** More transitions than a store applies with one statement. */
const count = 80;
/** The place of the transition that differs from its neighbours. */
const odd = 9;

/** Jobs of one group, and a way to commit their transitions. */
interface Scene {
  open: OpenStore;
  nodeGroup: string;
  jobs: Admit[];
  /** Makes a further job of the task at the odd place. */
  another: () => Admit;
  /** Returns the arrivals that the transitions have made. */
  commit: (transitions: Transition[]) => Promise<number[]>;
}

const started = (job: Admit, i: number): Admit => ({
  ...job,
  start: { worker: i % 2 ? worker : otherWorker, fence: i + 1 },
});
const starts = (seqs: number[]): Transition[] =>
  seqs.map((seq, i) => start(seq, { fence: i + 1, at: t0 + i, wantJob: i % 2 === 0 }));
const ends = (seqs: number[]): Transition[] =>
  seqs.map((seq, i) =>
    finish(seq, {
      at: t0 + 200 + i,
      end: {
        outcome: i % 2 ? 'SUCCESS' : 'FAILED',
        message: `end ${i}`,
        truncated: i === count - 1,
        startedAt: t0 + 100 + i,
      },
      next: { state: i % 2 ? 'SUCCEEDED' : 'FAILED' },
    }),
  );

const plays: Record<string, (scene: Scene) => Promise<unknown>> = {
  'jobs that start, queue and wait': ({ jobs, commit }) =>
    commit(jobs.map((job, i) => ({ ...(i % 2 ? started(job, i) : job), dueAt: t0 + (i % 3 ? 0 : 50) }))),
  'second attempts': async ({ jobs, commit }) => {
    const seqs = await commit(jobs);
    await commit(starts(seqs));
    await commit(seqs.map((seq) => retry(seq, t0 + 3)));
    await commit([...starts(seqs), ...ends(seqs)].map((each) => ({ ...each, attempt: 2 })));
  },
  'jobs of which one comes twice': ({ jobs, commit }) => commit(jobs.toSpliced(odd, 0, jobs[0] as Admit).map(started)),
  'jobs of which one has ended before': async ({ jobs, commit }) => {
    await commit(ends(await commit([started(jobs[odd] as Admit, 0)])));
    await commit(jobs);
  },
  'jobs of which two have the same task': ({ jobs, another, commit }) => commit([another(), ...jobs]),
  'jobs of which one has the task of a schedule': async ({ open, nodeGroup, jobs, commit }) => {
    await open.enrolled({ nodeGroup, taskId: `task ${odd}` });
    await commit(jobs);
  },
  'starts of which one was cancelled': async ({ nodeGroup, jobs, commit }) => {
    const seqs = await commit(jobs);
    await commit([cancel({ taskId: `task ${odd}` }, { nodeGroup }), ...starts(seqs)]);
  },
  'starts and ends of which one comes twice': async ({ jobs, commit }) => {
    const seqs = await commit(jobs);
    for (const make of [starts, ends]) await commit(make(seqs.with(odd, seqs[0] as number)));
  },
  'starts of which one names another attempt': async ({ jobs, commit }) =>
    commit(starts(await commit(jobs)).map((each, i) => (i === odd ? { ...each, attempt: 2 } : each))),
  'ends of which one names another attempt': async ({ jobs, commit }) =>
    commit(ends(await commit(jobs.map(started))).map((each, i) => (i === odd ? { ...each, attempt: 2 } : each))),
  'ends of which one frees the next job of its task': async ({ jobs, another, commit }) => {
    const seqs = await commit(jobs.map(started));
    await commit([another(), ...ends(seqs)]);
  },
};

/** Long batches, which stores apply with few statements. */
export function batches(fixture: () => StoreFixture): void {
  it('stores the same in one commit as in a commit for each transition', async () => {
    const open = await OpenStore.of(fixture().connect());
    for (const [i, [name, play]] of Object.entries(plays).entries()) {
      const together = await played(open, `together-${i}`, play, (all) => [all]);
      const alone = await played(open, `alone-${i}`, play, (all) => all.map((each) => [each]));
      expect({ [name]: together }).toEqual({ [name]: alone });
    }
  });
}

/** Returns the outcomes and what the store has afterwards, without what differs from group to group. */
async function played(
  open: OpenStore,
  nodeGroup: string,
  play: (scene: Scene) => Promise<unknown>,
  cut: (all: Transition[]) => Transition[][],
): Promise<unknown> {
  const make = (i: number): Admit =>
    admit({
      nodeGroup,
      taskId: `task ${i}`,
      type: `type ${i % 3}`,
      priority: i % 4,
      job: Buffer.from([i]),
      needFeedback: i % 5 === 0,
      submitNodeGroup: nodeGroup,
    });
  const jobs = Array.from({ length: count }, (_, i) => make(i));
  const outcomes: Outcome[] = [];
  const commit: Scene['commit'] = async (transitions) => {
    const from = outcomes.length;
    for (const some of cut(transitions)) outcomes.push(...(await open.commit(some)));
    return outcomes.slice(from).flatMap((outcome) => ('seq' in outcome ? [outcome.seq] : []));
  };
  await play({ open, nodeGroup, jobs, another: () => make(odd), commit });
  const found = {
    outcomes,
    instances: await Promise.all(jobs.map(({ id }) => open.store.status.findInstance({ id }))),
    ready: await open.store.readReady(nodeGroup, undefined, 2 * count),
    counts: await open.store.recount(nodeGroup, 10_000),
    owed: await open.store.readFeedback(nodeGroup, allPartitions, 0, t0 + 1_000, count),
  };
  const comparable = (key: string, value: unknown): unknown =>
    value === nodeGroup || ['seq', 'id', 'existingId'].includes(key) ? undefined : value;
  return JSON.parse(JSON.stringify(found, comparable));
}
