// System parts: none.
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { eventually } from '../kit/eventually.ts';
import { lastingPort } from '../kit/ports.ts';
import { sized, storesFor } from '../kit/sized.ts';
import { releasesWith, unpack } from './fixtures.ts';
import { Release } from './release.ts';
import { restored } from './restore.ts';
import { password, workerOptions } from './scenario-features.ts';
import { type ListedJob, type Printed, Services } from './services.ts';

type Fields = Record<string, unknown>;
type Run = ListedJob & { message: string };
interface Shown {
  instance: Run;
  steps: { name: string; state: string; instance_id: string }[];
}

const lts = new Release();
const dayMs = 86_400_000;
const get = (task: string): string => `job get --group work --task-id ${task}`;

/** Leaves out the progress, which only workers know, and empty fields, which a list prints for those it omits. */
function stored(output: unknown): unknown {
  const isPassing = (name: string, value: unknown): boolean =>
    name.startsWith('progress') || (name === 'ext_params' && JSON.stringify(value) === '{}');
  return JSON.parse(JSON.stringify(output, (name, value: unknown) => (isPassing(name, value) ? undefined : value)));
}

async function expectWhole(services: Services, printed: Printed): Promise<void> {
  for (const [command, output] of Object.entries(printed))
    if (!/^(type|queue|audit) list/.test(command))
      expect({ command, output: await services.run(command) }).toMatchObject({ command, output: stored(output) });
  // The counts of submits were added at the end of their minute.
  const audit = (printed['audit list --limit 1000'] as Fields[]).map((entry) => expect.objectContaining(entry));
  expect(await services.run('audit list --limit 1000')).toEqual(expect.arrayContaining(audit));
  const counted = (types: unknown): Fields =>
    Object.fromEntries(
      (types as { node_group: string; type: string; numbers: Fields }[]).map(({ node_group, type, numbers }) => [
        `${node_group} ${type}`,
        [numbers['submitted'], numbers['succeeded'], numbers['failed']],
      ]),
    );
  expect(counted(await services.run('type list --from -3d'))).toEqual(counted(printed['type list']));
  expect(await services.run('queue list --group paused')).toMatchObject([{ limits: { paused: true } }]);
}

async function expectAccess(services: Services, access: string): Promise<void> {
  const submit = 'job submit --task-id by-token --type done --group';
  await services.run(`${submit} work`, 'billing');
  await expect(services.run(`${submit} other`, 'billing')).rejects.toThrow('NOT_PERMITTED');
  await expect(services.run(`${submit} work`, 'revoked')).rejects.toThrow('TOKEN_INVALID');
  const login = ['login', '--name', 'anna', '--out', join(access, 'anna'), '--target', services.target];
  expect(await lts.withInput(password, ...login)).toMatchObject({ code: 0 });
  await services.run('schedule trigger --group work --task-id bill', 'anna');
}

async function expectToGoOn(services: Services, printed: Printed): Promise<void> {
  const before = (task: string): Shown => printed[get(task)] as Shown;
  for (const group of ['work', 'other', 'paused']) services.startWorker(group, ...workerOptions);
  await services.run('queue resume paused');
  await services.run('schedule trigger --group work --task-id nightly');
  // A restored dump counts as a store that went back in time, so the tracker first waits for the run's worker.
  await eventually(() => services.run(`step succeed ${before('workflow-held').instance.instance_id} check`));
  // `close` follows `load`, which ran before the upgrade, and `bill`.
  const tasks = ['workflow-open', 'workflow-held', 'shards-open', 'script-waiting', 'nightly', 'close'];
  await services.until('all has run', (count) => tasks.every((task) => count(task, 'SUCCEEDED') === 1));

  const workflow = await services.run<Shown>(get('workflow-open'));
  for (const input of ['load {"rows":3}', 'wait through', 'elsewhere through', 'inner through'])
    expect(workflow.instance.message).toContain(input);
  const [load] = before('workflow-open').steps;
  expect(workflow.steps[0]).toMatchObject({ ...load, name: 'load' });
  expect((await services.run<Shown>(get('nightly'))).instance.message).toBe('script hello world');
  const shards = await services.run<Run[]>(`job list --parent ${before('shards-open').instance.instance_id}`);
  expect(Object.fromEntries(shards.map(({ message, attempt }) => [message, attempt]))).toEqual({
    Beijing: 1,
    Lisboa: 2,
    Zürich: 2,
  });
}

// CI takes the oldest, whose stores pass the most migrations.
const releases = releasesWith('features').slice(0, sized(2, Infinity));

describe.each(releases)('workflows, shards, scripts, users and tokens of release %s', (release) => {
  it.each(storesFor('sqlite'))('are complete and continue on %s', async (kind) => {
    const { folder, printed } = unpack(release, `features-${kind}`);
    onTestFinished(() => rmSync(folder, { recursive: true }));
    // Moves the statistics to the last days, since old ones are deleted whatever the retention is.
    const [{ at }] = printed['audit list --limit 1000'] as [{ at: number }];
    const ageMs = Math.floor((Date.now() - at) / dayMs) * dayMs;
    const store = await restored(kind, folder, `UPDATE run_count SET at = at + ${ageMs}`);
    const [access, address] = [join(folder, 'access'), `127.0.0.1:${await lastingPort()}`];
    const services = new Services({ release: lts, folder, gates: join(folder, 'gates'), store, address, access });
    onTestFinished(() => services.killAll());
    await services.startTracker('--retention 36500d --audit-retention 36500d --lost-after 10m');
    await eventually(() => services.run('job list'), { what: 'the tracker owns its groups' });

    await expectWhole(services, printed);
    await expectAccess(services, access);
    await expectToGoOn(services, printed);
    expect(await lts.lts('store', 'check', '--data-dir', folder, ...store)).toMatchObject({ code: 0 });
  });
});
