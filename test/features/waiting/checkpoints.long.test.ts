import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, expect, it } from 'vitest';
import { JobClient } from '../../../services/job-client/index.ts';
import { eventually } from '../../kit/eventually.ts';
import type { ServiceProcess } from '../../kit/service-process.ts';
import { Random } from '../../simulation/random.ts';
import { Cluster, group } from '../../harness/cluster/cluster.ts';

const saves = 1_000;

/** Counts to the end. It notes where each attempt begins, and each save before its call and after its answer. */
const runners = `
import { appendFileSync } from 'node:fs';
import { setTimeout } from 'node:timers/promises';
const note = (...words) => appendFileSync(process.env.NOTES, words.join(' ') + '\\n');
export const runners = {
  'add-once': async ({ checkpoint, addParts, save }) => {
    if (checkpoint === 'added') return 'nothing is left to add';
    await addParts([{ name: '1', type: 'fail' }]);
    await save('added');
    await new Promise(() => undefined);
  },
  fail: () => Promise.reject(new Error('out of order')),
  count: async ({ attempt, checkpoint = { count: 0, by: 0 }, save }) => {
    note('begins', attempt, checkpoint.count, checkpoint.by);
    for (let count = checkpoint.count + 1; count <= ${saves}; count++) {
      await setTimeout(10);
      note('calls', attempt, count);
      await save({ count, by: attempt }).catch((error) => {
        note('refused', attempt, count);
        throw error;
      });
      note('acked', attempt, count);
    }
  },
};`;

interface Note {
  what: string;
  attempt: number;
  count: number;
  /** `begins`: the attempt that has saved the checkpoint. */
  by: number;
}

let cluster: Cluster | undefined;
let client: JobClient | undefined;
afterEach(async () => {
  await client?.close();
  await cluster?.stop();
});

it.each(['sqlite', 'postgres'] as const)(
  'loses no acknowledged save and takes none of a stale attempt while workers and trackers are killed, on %s',
  async (store) => {
    const started = (cluster = await Cluster.start({ store, graceMs: 1_000, trackers: store === 'postgres' ? 2 : 1 }));
    const [file, module] = [join(started.folder, 'notes'), join(started.folder, 'runners.mjs')];
    writeFileSync(module, runners);
    const notes = (): Note[] =>
      (existsSync(file) ? readFileSync(file, 'utf8').split('\n').slice(0, -1) : []).map((line) => {
        const [what = '', attempt, count, by] = line.split(' ');
        return { what, attempt: Number(attempt), count: Number(count), by: Number(by) };
      });
    const only = (what: string): Note[] => notes().filter((note) => note.what === what);
    const startWorker = (): Promise<ServiceProcess> =>
      started.startWorker(`w${started.workers.length}`, { runners: module, env: { NOTES: file } });
    let worker = await startWorker();
    client = new JobClient({ trackers: started.addresses, submitTimeout: 120_000 });
    const job = { task_id: 'import', node_group: group, type: 'count', max_lost: 1_000 };
    const { instance_id: id } = await client.submit(job);

    const killOwner = async (): Promise<void> => {
      for (const tracker of started.trackers) await tracker.kill();
      await Promise.all(started.trackers.map((tracker) => tracker.start()));
    };
    const killWorker = async (): Promise<void> => {
      worker.kill();
      worker = await startWorker();
    };
    /** The frozen worker wakes after its successor has saved, and goes on with its old count. */
    const freezeWorker = async (): Promise<void> => {
      const [frozen, attempts] = [worker, only('begins').length];
      frozen.pause();
      worker = await startWorker();
      const successor = await eventually(() => only('begins')[attempts]);
      await eventually(() => only('acked').some(({ attempt }) => attempt === successor.attempt));
      frozen.resume();
      await eventually(() => only('refused').some(({ attempt }) => attempt === successor.attempt - 1));
      frozen.kill();
      await killWorker();
    };
    const random = new Random(43);
    const faults = [killOwner, killWorker, freezeWorker, () => Promise.all([killWorker(), killOwner()])];
    let caused = 0;
    for (let acked = 0; acked < 0.7 * saves; acked = only('acked').length) {
      const next = acked + random.int(1, 40);
      await eventually(() => only('acked').length >= next, { what: `${next} saves are acknowledged` });
      await (faults[caused++] ?? random.pick(faults))();
    }
    const ended = await eventually(async () => {
      const run = await client?.get({ instance_id: id, node_group: group });
      return run?.ended_at ? run : undefined;
    });
    expect([ended.state, ended.retry_times, caused >= faults.length]).toEqual(['INSTANCE_STATE_SUCCEEDED', 0, true]);

    const wrong = only('begins').flatMap((begin) => {
      const earlier = (what: string): Note[] => only(what).filter(({ attempt }) => attempt < begin.attempt);
      // This includes answers that came after the attempt began: a stale attempt must get none.
      const last = earlier('acked')
        .toSorted((a, b) => a.attempt - b.attempt || a.count - b.count)
        .at(-1);
      const isLost = last !== undefined && (begin.by < last.attempt || begin.count < last.count);
      const wasSaved = earlier('calls').some(({ attempt, count }) => attempt === begin.by && count === begin.count);
      return isLost || (begin.count > 0 && !wasSaved) ? [{ begin, last }] : [];
    });
    expect(wrong).toEqual([]);
    expect(Math.max(...only('acked').map(({ count }) => count))).toBe(saves);
    process.stdout.write(
      `${store}: ${caused} faults, ${only('begins').length} attempts, ${only('calls').length} saves\n`,
    );
  },
);

it.each(['sqlite', 'postgres'] as const)(
  'counts the parts from before its checkpoint after worker and tracker were killed, on %s',
  async (store) => {
    const started = (cluster = await Cluster.start({ store, graceMs: 1_000, trackers: 1 }));
    const module = join(started.folder, 'runners.mjs');
    writeFileSync(module, runners);
    const worker = await started.startWorker('w0', { runners: module });
    const jobs = (client = new JobClient({ trackers: started.addresses, submitTimeout: 120_000 }));
    const { instance_id: id } = await jobs.submit({ task_id: 'map', node_group: group, type: 'add-once' });
    const run = { instance_id: id, node_group: group };
    await eventually(async () => (await jobs.get(run)).run_state?.checkpoint);
    await eventually(async () => (await jobs.list({ parent: id, states: ['FAILED'] })).instances[0]);
    worker.kill();
    for (const tracker of started.trackers) await tracker.kill();
    await Promise.all(started.trackers.map((tracker) => tracker.start()));
    await started.startWorker('w1', { runners: module });
    const ended = await eventually(async () => {
      const found = await jobs.get(run);
      return found.ended_at ? found : undefined;
    });
    expect([ended.state, ended.message]).toEqual(['INSTANCE_STATE_FAILED', '1 part did not succeed']);
  },
);
