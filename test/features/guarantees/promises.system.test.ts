// System parts: none.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import type { Instance } from '../../../services/job-client/index.ts';
import { builtInTypes } from '../../../shared/job/built-in-jobs.ts';
import { checkJob } from '../../../shared/job/check-job.ts';
import { eventually } from '../../kit/eventually.ts';
import { storesFor } from '../../kit/sized.ts';
import { tableOf } from '../../kit/workflow-rules.ts';
import { type Kind, kinds } from './kinds.ts';
import { group, stateOf, Suite, type Work } from '../../harness/one-process/suite.ts';
import { type Visit, Witness } from '../../harness/one-process/witness.ts';

/** By promise: the kinds to which the documentation says that it does not apply. */
const exceptions = new Map(
  tableOf('docs/reference/guarantees.md', 'Kinds of job').map(([promise = '', , cell = '']) => [
    promise,
    cell === '' ? [] : cell.split('; ').map((each) => each.split(':')[0]),
  ]),
);
const tested = new Set<string>();
const newYear = '0 0 1 1 *';

/** One kind under one promise. */
interface Cell extends Kind {
  task: string;
  job: Work;
  /** The unit that tests let fail or hold. */
  last: string;
}

describe.each(storesFor('sqlite'))('every kind of job, on %s,', (store) => {
  const suite = new Suite();
  const { witness } = suite;
  beforeAll(() => suite.start(store));
  afterAll(() => suite.stop());

  let tasks = 0;
  function cellsOf(promise: string): Cell[] {
    tested.add(promise);
    const fitting = kinds.filter(({ name }) => exceptions.get(promise)?.includes(name) === false);
    return fitting.map((kind) => {
      const task = `${promise}.${kind.name}.${++tasks}`.replaceAll(' ', '-');
      return { ...kind, task, job: kind.work(task, witness), last: kind.units.at(-1) ?? '' };
    });
  }

  /** Tries all kinds at once, and compares what is seen of each with what is promised. */
  async function expectOfEach(
    cells: Cell[],
    see: (cell: Cell) => Promise<unknown>,
    promised: (cell: Cell) => unknown,
  ): Promise<void> {
    const seen = await Promise.all(cells.map(async (cell) => [cell.name, await see(cell)]));
    expect(seen.length).toBeGreaterThan(0);
    expect(Object.fromEntries(seen)).toEqual(Object.fromEntries(cells.map((cell) => [cell.name, promised(cell)])));
  }

  /** Lets all units succeed but the last. */
  function onLast({ task, last }: Cell, handler: (visit: Visit) => void = () => undefined): void {
    witness.on(task, (visit) => (visit.unit === last ? handler(visit) : visit.succeed()));
  }

  const holds = ({ task, units }: Cell): Promise<unknown> =>
    eventually(() => witness.visits(task).length === units.length, { what: `all units of ${task} have begun` });

  it('sees its scheduled time, and the period that follows from it', async () => {
    const time = '2026-06-01T02:00:00.000Z';
    await expectOfEach(
      cellsOf('time'),
      async ({ task, job }) => {
        await suite.submit(task, {
          ...job,
          cron_expression: newYear,
          time_zone: 'America/New_York',
          data_period: { unit: 'MONTH' },
        });
        const name = { task_id: task, node_group: group };
        const { instance_id: id } = await suite.client.schedules.trigger({ ...name, scheduled_time: new Date(time) });
        const state = stateOf(await suite.ended(id));
        await suite.client.schedules.delete(name);
        return [state, witness.visits(task).map((visit) => [visit.time, visit.date, visit.scheduled ?? true])];
      },
      // In New York it is still May.
      ({ units }) => ['SUCCEEDED', units.map(() => [time, '2026-04-01', true])],
    );
  });

  it.each<[string, Work]>([
    ['a time limit', { repeat_interval: 500, execution_timeout: 1_500, blocking_policy: { strategy: 'SERIAL' } }],
    ['COVER_EARLY', { repeat_interval: 2_000, blocking_policy: { strategy: 'COVER_EARLY' } }],
  ])('does not overlap after %s', async (_, schedule) => {
    await expectOfEach(
      cellsOf('no overlap'),
      async ({ task, job, last }) => {
        const overlaps: string[] = [];
        witness.on(task, (visit) => {
          for (const other of witness.visits(task, 'open'))
            if (other.time !== visit.time) overlaps.push(`${visit.unit} beside ${other.unit}`);
          if (visit.unit !== last) visit.succeed();
        });
        await suite.submit(task, { ...job, ...schedule, repeat_count: -1 });
        await eventually(() => witness.units(task).filter((unit) => unit === last).length >= 2, {
          what: `${task} ran twice`,
        });
        await suite.client.schedules.delete({ task_id: task, node_group: group });
        // The last run may have ended by now.
        await suite.client.cancel({ task_id: task, node_group: group }).catch(() => undefined);
        return overlaps;
      },
      () => [],
    );
  });

  it('is stopped as a whole by a cancel, and ends after that', async () => {
    await expectOfEach(
      cellsOf('cancel'),
      async (cell) => {
        onLast(cell);
        const id = await suite.submit(cell.task, cell.job);
        await holds(cell);
        await suite.client.cancel({ instance_id: id, node_group: group });
        return [stateOf(await suite.ended(id)), witness.units(cell.task, 'open'), witness.units(cell.task, 'stopped')];
      },
      ({ last }) => ['CANCELLED', [], [last]],
    );
  });

  it('goes on after a suspension and a restart of its worker', async () => {
    const cells = cellsOf('suspension');
    const runs = new Map<Cell, string>();
    await Promise.all(
      cells.map(async (cell) => {
        onLast(cell);
        await suite.submit(cell.task, { ...cell.job, repeat_interval: 3_600_000, repeat_count: -1 });
        await holds(cell);
        const name = { task_id: cell.task, node_group: group };
        await suite.client.schedules.suspend(name);
        runs.set(cell, (await suite.client.get(name)).instance_id);
      }),
    );
    // Only the held units are still on the workers.
    const onWorkers = async (parent: string): Promise<number> =>
      (await suite.client.list({ parent, states: ['EXECUTING'] })).instances.length;
    for (const id of runs.values()) await eventually(async () => (await onWorkers(id)) <= 1);
    await suite.stopWorkers('w1', 'w2');
    for (const { task } of cells) witness.on(task);
    // A broadcast does not wait for the worker of its held shard.
    for (const nodeId of ['w2', 'w1']) await suite.startWorker(nodeId);
    await expectOfEach(
      cells,
      async (cell) => {
        if (cell.decides) for (const visit of witness.visits(cell.task, 'open')) visit.succeed();
        const state = stateOf(await suite.ended(runs.get(cell) ?? ''));
        await suite.client.schedules.delete({ task_id: cell.task, node_group: group });
        return [state, witness.units(cell.task, 'succeeded')];
      },
      ({ units }) => ['SUCCEEDED', units.toSorted()],
    );
  });

  it('fails with a failure that nobody has taken', async () => {
    await expectOfEach(
      cellsOf('failure'),
      async (cell) => {
        onLast(cell, (visit) => visit.fail());
        return stateOf(await suite.run(cell.task, cell.job));
      },
      () => 'FAILED',
    );
  });

  it('repeats what failed and nothing else when it runs again', async () => {
    await expectOfEach(
      cellsOf('run again'),
      async (cell) => {
        onLast(cell, (visit) => visit.fail());
        const again = await suite.retryFailed(await suite.run(cell.task, cell.job));
        witness.on(cell.task);
        const states = [again, await suite.retryFailed(again)].map(stateOf);
        return [states, witness.units(cell.task, 'failed'), witness.units(cell.task, 'succeeded')];
      },
      ({ units, last }) => [['FAILED', 'SUCCEEDED'], [last, last], units.toSorted()],
    );
  });

  it('does so too after a run in between that was cancelled before it began', async () => {
    const cells = cellsOf('run again');
    const failed = await Promise.all(
      cells.map((cell) => {
        onLast(cell, (visit) => visit.fail());
        return suite.run(cell.task, cell.job);
      }),
    );
    await suite.lts('queue', 'pause', group);
    const cancelled = await Promise.all(
      failed.map(async (run) => {
        const id = await suite.startRetry(run);
        await suite.client.cancel({ instance_id: id, node_group: group });
        return suite.ended(id);
      }),
    );
    await suite.lts('queue', 'resume', group);
    await expectOfEach(
      cells,
      async (cell) => {
        witness.on(cell.task);
        const between = cancelled[cells.indexOf(cell)] as Instance;
        return [between.attempt, stateOf(await suite.retryFailed(between)), witness.units(cell.task, 'succeeded')];
      },
      ({ units }) => [0, 'SUCCEEDED', units.toSorted()],
    );
  });

  it('keeps a large result whole, and gives no step the beginning of a cut output', async () => {
    await expectOfEach(
      cellsOf('large result'),
      async (cell) => {
        const { task, job, reducing } = cell;
        const result = 'x'.repeat(100_000);
        onLast(cell, (visit) => visit.succeed(result));
        const run = await suite.run(task, { ...job, ...reducing, need_feedback: true });
        const delivered = await eventually(() => suite.results.find(({ task_id: id }) => id === task));
        const steps = [
          { name: 'large', job: { ...job, ...reducing } },
          { name: 'user', job: { type: 'work' }, after: 'large', input: 'large' },
        ];
        const flow = await suite.run(task, { workflow: { steps } });
        const areWhole = [run, delivered].map(({ message, truncated }) => !truncated && message.includes(result));
        return [stateOf(run), ...areWhole, stateOf(flow) === 'FAILED' ? flow.message : stateOf(flow)];
      },
      ({ job }) =>
        (job.script ?? job.web_call ?? job.grpc_call)
          ? ['SUCCEEDED', false, false, expect.stringMatching(/^1 of 2 steps failed\nuser: .* has 1000\d\d bytes/)]
          : ['SUCCEEDED', true, true, 'SUCCEEDED'],
    );
  });

  it('delivers one result', async () => {
    const cells = cellsOf('one result');
    suite.results.length = 0;
    const runs = await Promise.all(cells.map(({ task, job }) => suite.run(task, { ...job, need_feedback: true })));
    await eventually(() => suite.results.length >= runs.length);
    // Results are delivered in the order of their ends.
    await suite.run('last', { type: 'nothing', need_feedback: true });
    await eventually(() => suite.results.some(({ task_id: task }) => task === 'last'));
    const delivered = suite.results.map(({ task_id: task, state }) => `${task} ${state}`);
    expect(delivered.toSorted()).toEqual(
      [...cells.map(({ task }) => task), 'last'].map((task) => `${task} INSTANCE_STATE_SUCCEEDED`).toSorted(),
    );
  });

  it('comes back the same from export and apply', async () => {
    const cells = cellsOf('export');
    const jobOf = async ({ task }: Cell): Promise<object> => {
      const { job } = await suite.client.schedules.get({ task_id: task, node_group: 'exported' });
      return { ...job, instance_id: '', replace_on_exist: false };
    };
    for (const { task, job } of cells)
      await suite.submit(task, { ...job, node_group: 'exported', cron_expression: newYear });
    const before = await Promise.all(cells.map(jobOf));
    const file = join(suite.folder, 'jobs.yaml');
    writeFileSync(file, await suite.lts('export', '--group', 'exported'));
    expect(await suite.lts('apply', '-f', file)).toContain(`${cells.length} entries are as the files say`);
    for (const { task } of cells) await suite.client.schedules.delete({ task_id: task, node_group: 'exported' });
    await suite.lts('apply', '-f', file);
    expect(await Promise.all(cells.map(jobOf))).toEqual(before);
  });
});

describe('the table of promises', () => {
  it('has a kind for each built-in type', () => {
    const witness = Object.assign(new Witness(), { url: 'http://127.0.0.1:1', grpcAddress: '127.0.0.1:1' });
    const jobs = kinds.map(({ work }) => checkJob({ task_id: 't', node_group: 'g', ...work('t', witness) }));
    const types = jobs.flatMap(({ type, workflow }) => [type, ...(workflow?.steps ?? []).map(({ job }) => job?.type)]);
    expect(types).toEqual(expect.arrayContaining(Object.values(builtInTypes)));
  });

  it('has the promises that were tested, and only known kinds as exceptions', () => {
    expect([...exceptions.keys()].toSorted()).toEqual([...tested].toSorted());
    expect(kinds.map(({ name }) => name)).toEqual(expect.arrayContaining([...exceptions.values()].flat()));
  });
});
