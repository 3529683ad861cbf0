import { join } from 'node:path';
import { expect, onTestFinished } from 'vitest';
import type { Instance__Output } from '../../../shared/grpc/generated/lts/v1/Instance.ts';
import { packageRoot } from '../../../shared/package-root.ts';
import { eventually } from '../../kit/eventually.ts';
import { lts } from '../../kit/lts.ts';
import { Cluster, type ClusterOptions } from '../../harness/cluster/cluster.ts';
import { Load } from '../../harness/cluster/load.ts';

interface ListedProblem {
  kind: string;
  severity: string;
  cause: string;
}

/** A cluster with one worker that stays while the store goes back in time. It stops with the test. */
export class RewindScene {
  readonly cluster: Cluster;
  readonly load: Load;
  /** Ids of the runs by their tasks. */
  readonly #ids = new Map<string, string>();

  private constructor(cluster: Cluster) {
    this.cluster = cluster;
    this.load = new Load(cluster);
  }

  static async start(options: ClusterOptions): Promise<RewindScene> {
    const scene = new RewindScene(await Cluster.start({ graceMs: 240_000, ...options }));
    onTestFinished(async () => {
      await scene.load.close();
      await scene.cluster.stop();
    });
    const runners = join(packageRoot, 'dist/test/features/store/rewind-runners.js');
    await scene.cluster.startWorker('w1', { workThreads: 200, runners });
    return scene;
  }

  async submit(task: string, job: Parameters<Load['submitted']>[0] = {}): Promise<void> {
    this.#ids.set(task, await this.load.submitted({ task_id: task, need_feedback: false, ...job }));
  }

  /** Waits until the run of a task fulfils a condition. */
  until(task: string, holds: (run: Instance__Output) => boolean): Promise<Instance__Output> {
    const read = async (): Promise<Instance__Output | false> => {
      const run = await (await this.cluster.owner()).admin.instance(this.#ids.get(task) ?? '');
      return holds(run) && run;
    };
    return eventually(read, { everyMs: 50, what: `${task}: ${holds.toString()}` });
  }

  ended(task: string): Promise<Instance__Output> {
    return this.until(task, ({ ended_at }) => ended_at > 0);
  }

  /** Begins the runs that the store will show on the worker: two that `endInGap` ends, and one that goes on. */
  async beginRuns(): Promise<void> {
    const { cluster } = this;
    await this.submit('debit', { type: 'hold', payload: cluster.gate('gap').path, on_worker_loss: 'FAIL' });
    await this.submit('mail', { type: 'hold', payload: cluster.gate('gap').path });
    await this.submit('export', { type: 'hold', payload: cluster.gate('export').path, on_worker_loss: 'FAIL' });
    await eventually(() => ['debit', 'mail', 'export'].every((task) => cluster.witness.starts(task).length === 1));
  }

  async endInGap(): Promise<void> {
    this.cluster.gate('gap').open();
    await Promise.all([this.ended('debit'), this.ended('mail')]);
    // The next task follows the acks, after which the worker has forgotten both.
    await expectGreaterToken(this, 'in-gap');
  }

  async rewindProblems(): Promise<ListedProblem[]> {
    const { out } = await lts([
      'problem',
      'list',
      '--output',
      'json',
      '--target',
      (await this.cluster.owner()).address,
    ]);
    return (JSON.parse(out) as ListedProblem[]).filter(
      ({ kind }) => kind === 'STORE_REWOUND' || kind === 'STORE_MOVED',
    );
  }
}

/** Runs a quick job, and checks that its fencing token exceeds all before. */
export async function expectGreaterToken(scene: RewindScene, task: string): Promise<void> {
  const before = scene.cluster.witness.starts().map(({ fence }) => fence);
  await scene.submit(task);
  await scene.ended(task);
  expect(scene.cluster.witness.starts(task)[0]?.fence).toBeGreaterThan(Math.max(...before));
}

export async function expectNoAttemptRepeated(scene: RewindScene): Promise<void> {
  const attempts = (task: string): number[] => scene.cluster.witness.starts(task).map(({ attempt }) => attempt);
  expect([(await scene.ended('debit')).state, attempts('debit')]).toEqual(['INSTANCE_STATE_LOST', [1]]);
  expect([(await scene.ended('mail')).state, attempts('mail')]).toEqual(['INSTANCE_STATE_SUCCEEDED', [1, 2]]);
  scene.cluster.gate('export').open();
  expect([(await scene.ended('export')).state, attempts('export')]).toEqual(['INSTANCE_STATE_SUCCEEDED', [1]]);
}

/** Waits for the problem, and checks that it names a time in this range. */
export async function expectProblem(
  scene: RewindScene,
  from: number,
  until: number,
  severity = 'critical',
): Promise<void> {
  const listed = (): Promise<ListedProblem[] | false> => scene.rewindProblems().then((all) => all.length > 0 && all);
  const problems = await eventually(listed, { everyMs: 500, what: 'STORE_REWOUND is listed' });
  expect(problems).toMatchObject([{ severity }]);
  const named = Date.parse(/commit was at (\S+Z)/.exec(problems[0]?.cause ?? '')?.[1] ?? '');
  expect(named).toBeGreaterThanOrEqual(from);
  expect(named).toBeLessThanOrEqual(until);
}
