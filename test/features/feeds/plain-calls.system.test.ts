// System parts: none.
import { afterAll, beforeAll, expect, it } from 'vitest';
import { Poller } from '../../harness/one-process/poller.ts';
import { Suite } from '../../harness/one-process/suite.ts';
import { feedOf } from '../../harness/read-feed.ts';

const suite = new Suite();
beforeAll(() => suite.start('sqlite', { hasConsole: true }));
afterAll(() => suite.stop());

it('a worker that polls may repeat its values, and is refused gaps, excess and an ended attempt', async () => {
  const me = new Poller(suite.consoleUrl, 'ai', 'me');
  const instance_id = await suite.submit('plain', { node_group: 'ai', type: 'resize' });
  const task = await me.take();
  const emit = async (first_number: number, ...texts: string[]): Promise<string> => {
    const values = texts.map((json) => ({ json }));
    const batches = [{ instance_id, fencing_token: task.fencing_token, first_number, values }];
    const reply = await me.call<{ answers: object[] }>('JobService/Emit', { node_group: 'ai', batches });
    return Object.values(reply.answers[0] ?? ['none']).join(': ');
  };
  expect(await me.call('JobService/ReadFeed', { instance_id, wait: 10 })).toEqual({ node_group: 'ai' });
  expect([await emit(1, '1', '2'), await emit(1, '1', '2'), await emit(2, '2', '3')]).toEqual(['', '', '']);
  expect(await emit(5, '5')).toMatch(/^INVALID_ARGUMENT: first_number is 5.*lacks value 4/);
  expect(await emit(4, '4', 'five')).toMatch(/^INVALID_ARGUMENT: a value is no JSON/);
  const large = JSON.stringify('x'.repeat(64 * 1024 - 2));
  expect(await emit(4, `${large} `)).toMatch(/^INVALID_ARGUMENT: .*the limit is 64 KiB/);
  for (let i = 0; i < 15; i++) expect(await emit(4 + 17 * i, ...Array<string>(17).fill(large))).toBe('');
  expect(await emit(259, large)).toMatch(/^INVALID_ARGUMENT: .*more than 16 MiB/);
  await me.end(task, 'SUCCESS');
  expect(await emit(259, '4')).toMatch(/^ATTEMPT_OVER: /);
  const texts = await feedOf(suite.client, { instance_id });
  expect(texts.filter((text) => text !== large)).toEqual(['begin 1', '1', '2', '3', 'end SUCCEEDED']);
  expect(texts).toHaveLength(260);
});
