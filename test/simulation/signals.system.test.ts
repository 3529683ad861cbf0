import { deepStrictEqual } from 'node:assert';
import { describe, expect, it } from 'vitest';
import { partIdOf } from '../../shared/workflow/part-id.ts';
import { StepNews } from '../../services/task-tracker/parts/step-news.ts';
import type { LtsError } from '../../shared/errors/lts-error.ts';
import { encodeJob } from '../../shared/grpc/codecs/job-codec.ts';
import type { Job } from '../../shared/grpc/generated/lts/v1/Job.ts';
import { checkJob } from '../../shared/job/check-job.ts';
import { readDecision } from '../../shared/job/run-state.ts';
import { sized } from '../kit/sized.ts';
import { crashAt, type Point } from './crash-at.ts';
import { NodeClock } from './node-clock.ts';
import { Process } from './scheduler.ts';
import { settingsOf } from './settings.ts';
import { ownerCalls } from './sim-calls.ts';
import type { Row } from './store/rows.ts';
import { World } from './world.ts';

const nodeGroup = 'group-1';
const never = new AbortController().signal;

/** A quiet cluster, and a person who calls its owner until it answers. */
class Scene {
  readonly world: World;
  readonly #calls: ReturnType<typeof ownerCalls>;

  constructor(seed: number, size: { partitions?: number; groups?: number } = {}) {
    const quiet = { partitions: 1, groups: 1, workersPerGroup: 1, workThreads: 4, loadUntilMs: 0, stepMs: 0 };
    const world = (this.world = new World({ ...settingsOf(seed), ...quiet, ...size, storeHasClock: true }));
    const process = new Process('person', 'person');
    const clock = new NodeClock(world.scheduler, process, world.storeWall);
    const ownerOf = (): string | undefined => world.trackers.find(({ running }) => running !== undefined)?.address;
    this.#calls = ownerCalls({ world, process, clock, news: new StepNews(), ownerOf });
  }

  /** Submits a job, and resolves with its id when it is accepted. */
  async submit(fields: object, awaits?: string): Promise<string> {
    const id = this.world.newId();
    const bytes = encodeJob(checkJob({ instance_id: id, task_id: id, node_group: nodeGroup, ...fields }));
    const job = { id, taskId: id, nodeGroup, bytes, atMostOnce: false, needFeedback: false, plans: [] };
    this.world.jobs.set(id, { ...job, hasNoParts: true, ...(awaits && { awaits }) });
    await this.#calls.call(never, 'JobService/SubmitJobs', { jobs: [bytes] }, ({ results: [result] }) => {
      if (result?.outcome !== 'SUBMIT_OUTCOME_ACCEPTED') throw { reason: 'NOT_OWNER', owner: result?.owner };
    });
    return id;
  }

  sleep(ms: number): Promise<void> {
    return this.#calls.clock.sleep(ms);
  }

  signal(id: string): Promise<unknown> {
    const request = { instance_id: id, node_group: nodeGroup, name: 'paid', value: id };
    // A repeated call finds the run ended if the first one has let it end.
    return this.#calls.call(never, 'JobService/SignalJob', request).catch(reasonOf);
  }

  /** Resolves with the comment if the decision is accepted, else with the reason of its refusal. */
  decide(id: string, change: 'APPROVE' | 'REJECT', comment: string): Promise<string> {
    const request = {
      instance_id: id,
      node_group: nodeGroup,
      change: `WORKFLOW_CHANGE_${change}`,
      step: 'ok',
      comment,
    } as const;
    return this.#calls.call(never, 'JobService/ChangeWorkflow', request).then(() => comment, reasonOf);
  }

  row(id: string): Row | undefined {
    return this.world.db.tables.byId.get(id);
  }

  /** Plays these scripts, a second apart, and then until all runs have ended. */
  async play<T>(count: number, script: (index: number) => Promise<T>): Promise<T[]> {
    const { scheduler, history, db } = this.world;
    const results: T[] = [];
    await scheduler.runUntil(3_000);
    for (let index = 0; index < count; index++) {
      void script(index).then((result) => results.push(result));
      await scheduler.runUntil(scheduler.now + 1_000);
    }
    // No sleep or deadline of these tests is as short as that, unless it is meant to pass.
    const until = scheduler.now + 120_000;
    while (scheduler.now < until && (results.length < count || db.tables.live.size > 0))
      await scheduler.runUntil(scheduler.now + 1_000);
    history.check(db.tables, true);
    deepStrictEqual([history.violations, results.length], [[], count]);
    return results;
  }
}

const reasonOf = (error: unknown): string => (error as LtsError).reason;
const waitForPaid = { wait: { signal: 'paid' } };
const withWaits: Job = {
  workflow: {
    steps: [
      { name: 'pause', job: { wait: { timeout: 30 } } },
      { name: 'outer', job: waitForPaid, after: [{ step: 'pause' }] },
      { name: 'inner', job: { workflow: { steps: [{ name: 'wait', job: waitForPaid }] } }, after: [{ step: 'pause' }] },
    ],
  },
};
const withApproval = (timeout: number): Job => ({
  workflow: { steps: [{ name: 'ok', job: { wait: { approval: true, timeout } } }] },
});

describe('a signal', () => {
  it('reaches waits in the groups of other trackers, and is seen there', async () => {
    const scene = new Scene(2, { partitions: 8, groups: 6 });
    const workflow = { steps: [{ name: 'wait', job: waitForPaid }] };
    const steps = [2, 3, 4, 5].map((n) => ({ name: `s${n}`, job: { node_group: `group-${n}`, workflow } }));
    const ids = await scene.play(8, async (index) => {
      await scene.sleep(20_000);
      const id = await scene.submit({ workflow: { steps: [steps[index % 4]] } });
      await scene.sleep(index < 4 ? 0 : 5_000);
      await scene.signal(id);
      return scene.sleep(40_000).then(() => id);
    });
    expect(ids.map((id) => scene.row(id))).toMatchObject(ids.map(() => ({ state: 'SUCCEEDED', kept: { unseen: [] } })));
  });

  it('reaches the group of another tracker within a second', async () => {
    const scene = new Scene(2, { partitions: 8, groups: 6 });
    const states = await scene.play(4, async (index) => {
      await scene.sleep(20_000);
      const step = {
        name: 'there',
        job: { node_group: `group-${index + 2}`, workflow: { steps: [{ name: 'wait', job: waitForPaid }] } },
      };
      const id = await scene.submit({ workflow: { steps: [step] } });
      await scene.sleep(5_000);
      const wait = [...scene.world.db.tables.rows.values()].find(
        (row) => row.nodeGroup === step.job.node_group && row.policy.parent !== undefined,
      );
      const before = wait?.state;
      await scene.signal(id);
      await scene.sleep(1_000);
      return [before, wait?.state];
    });
    expect(states).toEqual(states.map(() => ['WAITING', 'SUCCEEDED']));
  });

  it('ends a sleep at whatever point it comes', async () => {
    const scene = new Scene(2);
    const { db } = scene.world;
    const points = new Set<string>();
    const onApplied = db.onApplied;
    db.onApplied = (t, outcome) => {
      onApplied(t, outcome);
      const { state, kept } = (t.kind === 'signal' && scene.row(t.id)) || {};
      if (state !== undefined) points.add(kept?.isAsleep ? 'asleep' : state);
    };
    const ids = await scene.play(100, async (index) => {
      const id = await scene.submit({ trigger_time: scene.world.storeWall.now() + 40 }, 'paid');
      await scene.sleep(index * 1.5);
      await scene.signal(id);
      return id;
    });
    expect(ids.map((id) => scene.row(id))).toMatchObject(ids.map((id) => ({ message: id, retryTimes: 0 })));
    expect([...points]).toEqual(expect.arrayContaining(['WAITING', 'EXECUTING', 'asleep']));
    expect(new Set(ids.map((id) => scene.row(id)?.attempts))).toEqual(new Set([1, 2]));
  });

  it('to a workflow ends its waits, whether they began before, at that moment or later', async () => {
    const scene = new Scene(2);
    const ids = await scene.play(sized(60, 200), async (index) => {
      const id = await scene.submit(withWaits);
      await scene.sleep((index * 200) / sized(60, 200));
      await scene.signal(id);
      return id;
    });
    const waits = ids.flatMap((id) => [partIdOf(id, 'outer'), partIdOf(partIdOf(id, 'inner'), 'wait')]);
    expect(waits.map((id) => scene.row(id)?.message)).toEqual(ids.flatMap((id) => [id, id]));
    // Those with an early signal were due when they were added.
    const wereEarly = waits.map((id) => scene.row(id)?.scheduledAt === scene.row(id)?.createdAt);
    expect(new Set(wereEarly)).toEqual(new Set([true, false]));
  });

  it('reaches a step whose admission has just looked for it in vain', async () => {
    const scene = new Scene(2);
    await scene.world.scheduler.runUntil(3_000);
    let signalled: Promise<unknown> | undefined;
    for (const { parts } of scene.world.runningTrackers) {
      const { status } = parts.store;
      const find = status.findInstance.bind(status);
      // The first read is that of the admission. Its answer comes after the signal is stored.
      status.findInstance = async (target) => {
        const row = await find(target);
        if (signalled !== undefined || row === undefined) return row;
        signalled = scene.signal(row.id);
        await scene.sleep(300);
        return row;
      };
    }
    const [id = ''] = await scene.play(1, () =>
      scene.submit({ workflow: { steps: [{ name: 'w', job: waitForPaid }] } }),
    );
    expect([await signalled, scene.row(partIdOf(id, 'w'))?.message]).toEqual([{ instance_id: id }, id]);
  });

  const stored = (['signal', 'finish', 'admit', 'promote', 'start'] as const).flatMap((kind): Point[] => [
    `before ${kind} is stored`,
    `after ${kind} is stored`,
  ]);
  const crashes = [...stored, 'before the task is sent', 'when the run ends' as const].flatMap((point) =>
    (['owner', 'workers'] as const).flatMap((victim) =>
      sized([2], [1, 2, 3]).map((nth) => [victim, point as Point, nth] as const),
    ),
  );

  it.each(crashes)('is not lost if the %s die %s, time %i', async (victim, point, nth) => {
    const scene = new Scene(2);
    await scene.world.scheduler.runUntil(3_000);
    const hit = crashAt(scene.world, point, nth, victim);
    const ids = await scene.play(4, async (index) => {
      const id = await (index % 2 === 0 ? scene.submit({}, 'paid') : scene.submit(withWaits));
      await scene.sleep(index < 2 ? 300 : 0);
      await scene.signal(id);
      return id;
    });
    expect([hit(), ...ids.map((id) => scene.row(id)?.state)]).toEqual([nth, ...ids.map(() => 'SUCCEEDED')]);
  });
});

/** Drops the commits that a killed owner has already sent, such as that of a second decision. */
function dropCommitsInFlight({ db }: World, hit: () => number): void {
  const [commit, epoch] = [db.commit.bind(db), db.tables.owners[0]?.epoch];
  db.commit = (batch) => {
    if (hit() > 0 && batch.epochs[0]?.epoch === epoch) throw new Error('the owner died before');
    return commit(batch);
  };
}

describe('two people who decide at once', () => {
  const timeoutMs = 500;

  /** Lets both decide when the step has waited for this long, and checks that their answers agree with its result. */
  async function decideTogether(scene: Scene, index: number, afterMs: number): Promise<string> {
    const id = await scene.submit(withApproval(timeoutMs));
    const step = partIdOf(id, 'ok');
    while (scene.row(step) === undefined) await scene.sleep(1);
    await scene.sleep(afterMs);
    const people = [() => scene.decide(id, 'APPROVE', 'yes'), () => scene.decide(id, 'REJECT', 'no')];
    const answers = await Promise.all((index % 2 === 0 ? people : people.toReversed()).map((decide) => decide()));
    while (scene.row(id)?.endedAt === 0) await scene.sleep(50);
    const { comment = 'nobody' } = readDecision(scene.row(step)?.message ?? '') ?? {};
    return `${answers.toSorted().join(' ')}: ${comment} ${scene.row(id)?.state}`;
  }

  const agreeing = [
    'NOT_CHANGEABLE yes: yes SUCCEEDED',
    'NOT_CHANGEABLE no: no FAILED',
    'NOT_CHANGEABLE NOT_CHANGEABLE: nobody FAILED',
  ];

  it('get one decision, or none after the deadline, and the step ends as they were told', async () => {
    const scene = new Scene(2);
    const told = await scene.play(80, (index) => decideTogether(scene, index, timeoutMs - 30 + index / 2));
    expect(new Set(told)).toEqual(new Set(agreeing));
  });

  it.each(['before signal is stored', 'after signal is stored'] as const)(
    'also if the owner dies %s',
    async (point) => {
      const scene = new Scene(2);
      await scene.world.scheduler.runUntil(3_000);
      const hit = crashAt(scene.world, point, 1, 'owner');
      if (point === 'before signal is stored') dropCommitsInFlight(scene.world, hit);
      const [told] = await scene.play(1, (index) => decideTogether(scene, index, 100));
      expect([hit(), agreeing.indexOf(told ?? '') === 2]).toEqual([1, point === 'before signal is stored']);
      expect(agreeing).toContain(told);
    },
  );
});
