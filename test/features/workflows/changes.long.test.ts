import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, expect, it } from 'vitest';
import { eventually } from '../../kit/eventually.ts';
import { lts } from '../../kit/lts.ts';
import { Cluster, group } from '../../harness/cluster/cluster.ts';
import { runners, step } from './workflow-runners.ts';

let cluster: Cluster | undefined;
afterEach(async () => {
  await cluster?.stop();
});

it('runs a failed workflow again from where it failed, and as a person has decided', async () => {
  cluster = await Cluster.start();
  const { folder } = cluster;
  const { address } = cluster.tracker('a');
  const [notes, go, module, file] = ['notes', 'go', 'runners.mjs', 'nightly.json'].map((name) =>
    join(folder, name),
  ) as [string, string, string, string];
  writeFileSync(module, runners);
  writeFileSync(notes, '');
  writeFileSync(go, '');
  await cluster.startWorker('w1', { runners: module, env: { NOTES: notes, GO: go } });
  const started = (): string => readFileSync(notes, 'utf8').split('\n').slice(0, -1).toSorted().join();
  const steps = [step('load'), step('pay', ['load']), step('sum', ['pay'])];
  writeFileSync(file, JSON.stringify({ task_id: 'bill', node_group: group, workflow: { steps } }));
  const command = async (...words: string[]): Promise<string> => {
    const { out, err } = await lts([...words, '--target', address]);
    return out + err;
  };
  expect(await command('job', 'submit', '--file', file, '--wait')).toMatch(/1 of 3 steps failed/);
  expect(started()).toBe('load,pay');
  const idOf = async (): Promise<string> => {
    const { out } = await lts(['job', 'get', '--task-id', 'bill', '--group', group, '--target', address, '-o', 'json']);
    return (JSON.parse(out) as { instance: { instance_id: string } }).instance.instance_id;
  };
  writeFileSync(notes, '');
  expect(await command('job', 'retry', await idOf(), '--succeeded-step', 'pay', '--wait')).toContain('SUCCEEDED');
  expect(started()).toBe('sum');
  expect(await command('job', 'get', await idOf())).toMatch(
    /load +SUCCEEDED .*\n.*pay +load +MARKED SUCCEEDED\n.*sum +pay +SUCCEEDED/,
  );

  writeFileSync(`${go}-money`, '');
  writeFileSync(notes, '');
  expect(await command('job', 'retry', await idOf(), '--from-step', 'pay', '--wait')).toContain('SUCCEEDED');
  expect(started()).toBe('pay,sum');
  expect(await command('job', 'retry', await idOf(), '--from-step', 'Pay')).toContain('the workflow has no such step');
});

it('holds a workflow, and goes on as a person decides, also after its worker was killed', async () => {
  cluster = await Cluster.start({ graceMs: 1_000 });
  const { folder } = cluster;
  const { address } = cluster.tracker('a');
  const [notes, go, module, file] = ['notes', 'go', 'runners.mjs', 'bill.yaml'].map((name) => join(folder, name)) as [
    string,
    string,
    string,
    string,
  ];
  writeFileSync(module, runners);
  writeFileSync(notes, '');
  const env = { NOTES: notes, GO: go };
  const first = await cluster.startWorker('w1', { runners: module, env });
  const started = (): string => readFileSync(notes, 'utf8').split('\n').slice(0, -1).join();
  const steps = JSON.stringify([
    step('load'),
    step('pay', ['load']),
    step('undo', ['load'], { optional: true }),
    step('sum', ['pay', 'undo']),
  ]);
  writeFileSync(
    file,
    `jobs:\n- { task_id: bill, node_group: ${group}, workflow: { on_failure: HOLD, steps: ${steps} } }`,
  );
  const command = async (...words: string[]): Promise<string> => {
    const { out, err } = await lts([...words, '--target', address]);
    return out + err;
  };
  const shown = (): Promise<string> => command('job', 'get', '--task-id', 'bill', '--group', group);
  const submitted = await lts(['job', 'submit', '--file', file, '-o', 'json', '--target', address]);
  const id = /[0-9a-f-]{36}/.exec(submitted.out)?.[0] ?? '';
  await eventually(async () => /pay .*FAILED.*\n.*undo .*FAILED/.test(await shown()), {
    what: 'two steps have failed',
  });
  expect(await shown()).toMatch(/state +EXECUTING/);
  expect(await command('job', 'explain', id)).toContain(`step pay has failed, and somebody has to decide`);

  await command('workflow', 'hold', id);
  expect(await command('job', 'explain', id)).toContain(`lts workflow release ${id}`);
  first.kill();
  await cluster.startWorker('w2', { runners: module, env });
  await eventually(async () => (await command('step', 'succeed', id, 'pay')).includes('STEP_SUCCEEDED'), {
    what: 'another worker has the workflow',
  });
  expect(await command('step', 'retry', id, 'load')).toContain('step load is SUCCEEDED; only a failed step runs again');
  expect(await shown()).toMatch(/pay +load +MARKED SUCCEEDED\n/);
  expect(started().split(',').toSorted().join()).toBe('load,pay,undo');
  await command('workflow', 'release', id);
  await eventually(async () => /state +SUCCEEDED/.test(await shown()), { what: 'the workflow has ended' });
  expect(started()).toMatch(/,sum$/);
  expect(await command('workflow', 'hold', id)).toContain('has ended');
});
