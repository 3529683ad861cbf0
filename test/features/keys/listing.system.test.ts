// System parts: postgres.
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { group, Suite } from '../../harness/one-process/suite.ts';
import { storesFor } from '../../kit/sized.ts';

describe.each(storesFor('postgres'))('runs by key on %s', (store) => {
  const suite = new Suite();
  beforeAll(() => suite.start(store));
  afterAll(() => suite.stop());

  it('are listed page by page, live and ended, without those of similar keys', async () => {
    const keys = ['北京科技', '北京', '', '~北京科技'];
    const jobs = Array.from({ length: 12 }, (_, i) => ({ task_id: `t${i}`, limit_key: keys[i % 4] ?? '' }));
    await suite.client.submitMany(jobs.map((job) => ({ ...job, node_group: group, delay: '1h' })));
    await suite.client.cancel({ node_group: group, task_id: 't4' });

    const filter = { limit_key: '北京科技', page_size: 2 };
    const first = await suite.client.list(filter);
    const second = await suite.client.list({ ...filter, page_token: first.next_page_token });
    expect([first, second].map(({ instances }) => instances.map(({ job }) => job?.task_id))).toEqual([
      ['t8', 't4'],
      ['t0'],
    ]);
    const listed = await suite.lts('job', 'list', '--limit-key', '北京科技', '--state', 'WAITING');
    expect(listed.match(/\bt\d+\b/g)).toEqual(['t8', 't0']);
  });

  it('show their state when the command sends their request id again', async () => {
    const words = ['job', 'submit', '--group', group, '--task-id', 'sent', '--delay', '1h', '--request-id', 'r'];
    expect(await suite.lts(...words)).not.toContain('resent');
    await suite.client.cancel({ node_group: group, task_id: 'sent' });
    expect(await suite.lts(...words)).toMatch(/ACCEPTED +resent, so nothing new starts; the first run is CANCELLED/);
    expect(JSON.parse(await suite.lts(...words, '-o', 'json'))).toMatchObject({ resent: true });
  });
});
