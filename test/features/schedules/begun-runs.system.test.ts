import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import type { JobInput } from '../../../services/job-client/index.ts';
import { Outcome, type Runners } from '../../../services/task-tracker/index.ts';
import type { NewWait } from '../../../shared/job/new-fields.ts';
import { restartableScene, task } from '../../harness/played/effects.ts';
import { startTestScheduler } from '../../../services/embedded/test-scheduler.ts';
import { TestClock } from '../../../shared/time/test-clock.ts';

function transfer(wait: NewWait = { timeout: 600_000 }): JobInput {
  const steps = [
    { name: 'debit', job: {} },
    { name: 'wait', after: 'debit', job: { wait } },
    { name: 'credit', after: 'wait', job: {} },
  ];
  return { ...task, workflow: { steps } };
}

const daily = { cron_expression: '1 0 * * *' };
const key = { node_group: 'g', limit_key: 'k' };

describe('a workflow between two workers', () => {
  it('has a replacement wait behind it', async () => {
    const { lts, client, effects, stop, start } = await restartableScene();
    await client.submit(transfer());
    await lts.settle().then(stop);
    await client.submit({ ...transfer(), replace_on_exist: true });
    await start().then(() => lts.advance('1h'));
    expect(effects).toEqual(['debit', 'credit', 'debit', 'credit']);
  });

  it('ends although its schedule is suspended', async () => {
    const { lts, client, effects, stop, start } = await restartableScene();
    await client.submit({ ...transfer(), ...daily });
    await lts.advance('2m').then(stop);
    await client.schedules.suspend(task);
    await start().then(() => lts.advance('1h'));
    expect(effects).toEqual(['debit', 'credit']);
  });

  it.each([{ in_order: true }, { max_running: 1 }, { starts_per_second: 0.001 }])(
    'keeps its place in a key with %o',
    async (limits) => {
      const { lts, client, effects, stop, start } = await restartableScene();
      await client.limits.setKey({ ...key, ...limits });
      await client.submit({ ...transfer(), ...key });
      await lts.settle();
      await client.submit({ ...key, task_id: 'urgent', priority: 50 });
      await stop().then(start);
      await lts.advance('17m');
      expect(effects).toEqual(['debit', 'credit', 'urgent']);
    },
  );

  it('can be held', async () => {
    const { lts, client, effects, stop, start } = await restartableScene();
    await client.submit(transfer());
    await lts.settle().then(stop);
    await client.workflows.hold(task);
    await start().then(() => lts.advance('1h'));
    expect(effects).toEqual(['debit']);
    await stop().then(() => client.workflows.release(task));
    await start().then(() => lts.advance('1h'));
    expect(effects).toEqual(['debit', 'credit']);
  });
});

it('no job of a key in order runs between two attempts of another', async () => {
  const { lts, client, effects } = await restartableScene((effects) => ({
    flaky: ({ attempt }) => (effects.push(`attempt ${attempt}`), attempt === 1 ? new Error('once') : undefined),
  }));
  await client.limits.setKey({ ...key, in_order: true });
  await client.submit({ ...task, ...key, type: 'flaky', max_retry_times: 1 });
  await lts.settle();
  await client.submit({ ...key, task_id: 'urgent', priority: 50 });
  await lts.advance('1h');
  expect(effects).toEqual(['attempt 1', 'attempt 2', 'urgent']);
});

it.each(['resume', 'replace'])('a sleeper of a suspended schedule goes on after a %s', async (how) => {
  const { lts, client, effects } = await restartableScene((effects) => ({
    nap: ({ attempt }) => (effects.push(`attempt ${attempt}`), attempt === 1 ? Outcome.sleep('10m') : undefined),
  }));
  const schedule = { ...task, ...daily, type: 'nap', replace_on_exist: true };
  await client.submit(schedule);
  await lts.advance('2m');
  await client.schedules.suspend(task);
  await lts.advance('1h');
  expect(effects).toEqual(['attempt 1']);
  await (how === 'resume' ? client.schedules.resume(task) : client.submit(schedule));
  await lts.settle();
  expect(effects).toEqual(['attempt 1', 'attempt 2']);
});

describe('a repeated submit', () => {
  it.each([{ approval: true }, { signal: 'paid' }])('leaves the task id to the run that waits for %o', async (wait) => {
    const { lts, client, effects } = await restartableScene();
    for (let i = 0; i < 2; i++) await client.submit(transfer(wait)).then(() => lts.settle());
    await (wait.approval ? client.workflows.approve(task, { step: 'wait' }) : client.signal(task, 'paid', ''));
    await lts.advance('1m');
    expect(effects).toEqual(['debit', 'credit', 'debit']);
  });

  it('is ignored with ignore_on_exist while a run lives', async () => {
    const { lts, client, effects } = await restartableScene();
    const job = { ...transfer(), ignore_on_exist: true };
    for (let i = 0; i < 2; i++) await client.submit(job).then(() => lts.settle());
    await lts.advance('1h');
    expect(effects).toEqual(['debit', 'credit']);
  });
});

it('a run fails for the part of an earlier attempt, although the tracker has restarted since', async () => {
  const dataDir = mkdtempSync(join(tmpdir(), 'lts-parts-'));
  onTestFinished(() => rmSync(dataDir, { recursive: true }));
  const g: Runners = {
    bad: () => new Error('no'),
    default: ({ attempt, addParts }) =>
      attempt > 1 || addParts([{ name: '1', type: 'bad' }]).then(() => Promise.reject(new Error('once'))),
  };
  const first = await startTestScheduler({ workers: { g } }, TestClock, dataDir);
  await first.client.submit({ ...task, max_retry_times: 1 });
  await first.settle();
  await first.close();
  const second = await startTestScheduler({ workers: { g } }, TestClock, dataDir);
  onTestFinished(() => second.close());
  await second.advance('1m');
  expect(await second.client.get(task)).toMatchObject({ state: 'INSTANCE_STATE_FAILED', attempt: 2 });
});
