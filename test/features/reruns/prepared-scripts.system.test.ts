import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { Scheduler } from '../../../services/embedded/index.ts';
import type { Runners } from '../../../services/task-tracker/index.ts';
import type { Instance__Output } from '../../../shared/grpc/generated/lts/v1/Instance.ts';

it('a retry of shards fails until a failed script of the hook before, with hidden values, is finished by its id', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'lts-prepared-'));
  const [input, output] = [join(folder, 'input'), join(folder, 'output')];
  const code = 'fs.appendFileSync(process.env.OUTPUT, fs.readFileSync(process.env.INPUT))';
  const script = { program: process.execPath, arguments: ['-e', code], environment: { INPUT: input, OUTPUT: output } };
  const runners: Runners = {
    month: { before: ({ addParts }) => addParts([{ name: 'export', script }]), run: () => 1 },
  };
  const workers = [{ nodeGroup: 'g', runners, allow: { programs: [process.execPath] } }];
  const lts = await Scheduler.start({ dataDir: folder, workers });
  onTestFinished(() => lts.drain().finally(() => rmSync(folder, { recursive: true, force: true })));
  const { client } = lts;
  const ended = async (id = ''): Promise<Instance__Output> => {
    await client.wait({ node_group: 'g', instance_id: id }).catch(() => undefined);
    return client.get({ instance_id: id });
  };
  const retry = async (id: string): Promise<Instance__Output> => {
    const { jobs } = await client.retry({ node_group: 'g', instance_id: id, only_failed: true });
    return ended(jobs[0]?.new_instance_id);
  };

  const job = { task_id: 'month', node_group: 'g', type: 'month', sharding: { count: 1 } };
  const first = await ended((await client.submit(job)).instance_id);
  const { instances } = await client.list({ parent: first.instance_id, states: ['FAILED'] });
  const part = instances[0]?.instance_id ?? 'none';
  writeFileSync(input, 'exported');
  const second = await retry(first.instance_id);
  expect([second.state, second.message]).toEqual(['INSTANCE_STATE_FAILED', expect.stringContaining(part)]);
  await retry(part);
  const third = await retry(second.instance_id);
  expect([third.state, readFileSync(output, 'utf8')]).toEqual(['INSTANCE_STATE_SUCCEEDED', 'exported']);
});
