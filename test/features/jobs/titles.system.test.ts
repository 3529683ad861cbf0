// System parts: none.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { JobFilter } from '../../../services/job-client/index.ts';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { storesFor } from '../../kit/sized.ts';
import { group, Suite } from '../../harness/one-process/suite.ts';

describe.each(storesFor('sqlite'))('titles and descriptions on %s', (store) => {
  const suite = new Suite();
  beforeAll(() => suite.start(store));
  afterAll(() => suite.stop());

  /** Returns the task id and title of each listed run. */
  async function listed(filter: JobFilter = {}): Promise<string[]> {
    const { instances } = await suite.client.list({ node_group: group, ...filter });
    return instances.map(({ job }) => `${job?.task_id}: ${job?.title}`).toSorted();
  }
  const schedule = (verb: string, ...options: string[]): Promise<string> =>
    suite.lts('schedule', verb, '--group', group, ...options);

  it('are listed and found, in any script and case, also beside a large payload', async () => {
    await suite.run('plain', { type: 'work' });
    const payload = Buffer.alloc(100_000);
    await suite.run('bill', { type: 'work', payload, title: '每月账单 Straße', description: 'Owner:\nJosé' });
    expect(await listed()).toEqual(['bill: 每月账单 Straße', 'plain: ']);
    for (const text of ['账单', 'STRASSE', 'josé']) expect(await listed({ text })).toEqual(['bill: 每月账单 Straße']);
    expect(await suite.lts('job', 'list')).toMatch(/ bill .*每月账单 Straße$/m);
    expect(await suite.lts('job', 'get', '--task-id', 'bill', '--group', group)).toMatch(
      /title +每月账单 Straße\ndescription +Owner: José\n/,
    );
  });

  it('stay with a retry, belong to single steps, and are not copied to shards', async () => {
    suite.witness.on('again', (visit) => visit.fail());
    await suite.retryFailed(await suite.run('again', { type: 'work', title: 'Zweiter Versuch' }));
    expect(await listed({ text: 'versuch' })).toEqual(['again: Zweiter Versuch', 'again: Zweiter Versuch']);
    const steps = [
      { name: 'load', job: { type: 'work', title: 'Загрузка' } },
      { name: 'other', job: { type: 'work' } },
    ];
    const flow = await suite.run('flow', { title: 'Ночной отчёт', workflow: { steps } });
    expect(await listed({ parent: flow.instance_id })).toEqual(['load: Загрузка', 'other: ']);
    await suite.run('cut', { type: 'work', title: 'In pieces', sharding: { count: 2 } });
    expect(await listed({ with_parts: true, text: 'pieces' })).toEqual(['cut: In pieces']);
  });

  it('follow a schedule through update, trigger, export and apply', async () => {
    await suite.submit('nightly', { type: 'work', cron_expression: '0 3 29 2 *' });
    await schedule('update', '--task-id', 'nightly', '--title', 'تقرير ليلي', '--description', 'a: b\n# c');
    expect(await schedule('list', '--text', 'ليلي')).toMatch(/^nightly .*تقرير ليلي$/m);
    await schedule('trigger', '--task-id', 'nightly');
    expect(await listed({ text: '# c' })).toEqual(['nightly: تقرير ليلي']);

    const file = join(suite.folder, 'jobs.yaml');
    writeFileSync(file, await suite.lts('export', '--group', group));
    await schedule('update', '--task-id', 'nightly', '--clear', 'title,description');
    expect(await schedule('list', '--text', 'ليلي')).not.toContain('nightly');
    await suite.lts('apply', file);
    const { job } = await suite.client.schedules.get({ task_id: 'nightly', node_group: group });
    expect(job).toMatchObject({ title: 'تقرير ليلي', description: 'a: b\n# c' });
  });

  it.each([
    [{ title: 'two\nlines' }, 'one line of at most 200'],
    [{ title: '😀'.repeat(201) }, 'one line of at most 200'],
    [{ description: 'x'.repeat(4_001) }, 'at most 4,000'],
  ])('are refused beyond their limits (%#)', async (texts, rule) => {
    await expect(suite.submit('refused', { type: 'work', ...texts })).rejects.toThrow(rule);
  });
});
