// System parts: none.
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { type JobInput, newId, outboxSchema } from '../../../services/job-client/index.ts';
import { systemClock } from '../../../shared/time/clock.ts';
import { group, Suite } from '../../harness/one-process/suite.ts';
import { insertOf, openDatabase } from '../../kit/outbox-database.ts';
import { storesFor } from '../../kit/sized.ts';

const oldId = '0190c3a0-0000-7000-8000-000000000000';

describe.each(storesFor('sqlite'))('the id of a submit, on %s', (store) => {
  const suite = new Suite();
  beforeAll(() => suite.start(store));
  afterAll(() => suite.stop());

  /** Submits a delayed job and its duplicate, and returns their ids. */
  async function submitTwice(task_id: string, second: Partial<JobInput> = {}): Promise<[string, string]> {
    const job = { task_id, node_group: group, type: 'echo', delay: '1h' };
    const first = await suite.client.submit({ ...job, payload: 'first' });
    const duplicate = await suite.client.submit({ ...job, payload: 'second', ...second } as JobInput);
    expect(duplicate.outcome).toBe('SUBMIT_OUTCOME_DUPLICATE_IGNORED');
    return [first.instance_id, duplicate.instance_id];
  }

  it('leads from a duplicate to the run that absorbed it, in the library and the command', async () => {
    const { client } = suite;
    const [instance_id, duplicate] = await submitTwice('twice');
    expect([await client.get(duplicate), await client.explain(duplicate)]).toMatchObject([
      { instance_id },
      { instance_id },
    ]);
    expect(await client.signal(duplicate, 'paid')).toBe(instance_id);
    expect(await suite.lts('job', 'explain', duplicate)).toContain(`${instance_id} is WAITING`);
    const ended = client.wait(duplicate);
    await client.runNow(duplicate);
    expect(await ended).toMatchObject({ instance_id, state: 'INSTANCE_STATE_SUCCEEDED' });
    expect(await client.attempts(duplicate)).toHaveLength(1);
    expect(await client.logs(duplicate)).toEqual(await client.logs(instance_id));
    expect(await suite.lts('job', 'get', duplicate)).toContain(instance_id);
    expect(await suite.lts('job', 'logs', duplicate)).toBe(await suite.lts('job', 'logs', instance_id));
  });

  it('does not cancel the run of another submitter', async () => {
    const [first, duplicate] = await submitTwice('cancelled');
    for (const name of [duplicate, { instance_id: duplicate, node_group: group }])
      await expect(suite.client.cancel(name)).rejects.toThrow('ignored duplicate');
    expect(await suite.lts('job', 'cancel', duplicate)).toContain('ignored duplicate');
    expect((await suite.client.get(first)).state).toBe('INSTANCE_STATE_WAITING');
  });

  it('leads there from a request id', async () => {
    const [instance_id] = await submitTwice('requested', { request_id: 'second click' });
    expect(await suite.client.get({ node_group: group, request_id: 'second click' })).toMatchObject({ instance_id });
  });

  it('does not lead to a run of another type, or to a schedule', async () => {
    const [, ofOtherType] = await submitTwice('mixed', { type: 'mail' });
    const task = { task_id: 'yearly', node_group: group };
    await suite.client.submit({ ...task, cron_expression: '@yearly' });
    const ofSchedule = (await suite.client.submit(task)).instance_id;
    for (const id of [ofOtherType, ofSchedule]) {
      await expect(suite.client.get(id)).rejects.toMatchObject({ reason: 'DUPLICATE_IGNORED' });
      await expect(suite.client.wait(id)).rejects.toMatchObject({ reason: 'DUPLICATE_IGNORED' });
    }
  });

  it('finds runs right after the commit of their rows', async () => {
    const { client } = suite;
    const db = openDatabase(join(suite.folder, 'shop.db'));
    await db.exec(outboxSchema('sqlite'));
    const relay = client.relay({ dialect: 'sqlite', query: db.query });
    onTestFinished(() => relay.close().then(() => db.close()));
    await relay.flush();
    const job = { node_group: group, type: 'echo' };
    const jobs = Array.from({ length: 3 }, (_, at) => ({ ...job, task_id: `row-${at}`, request_id: `r${at}` }));
    const { ids, ...insert } = insertOf('sqlite', jobs);
    await db.commit(insert);
    const byRequest = client.wait({ node_group: group, request_id: 'r0' });
    const found = Promise.all([byRequest, ...ids.map((id) => client.get(id)), ...ids.map((id) => client.wait(id))]);
    expect((await found).map(({ instance_id }) => instance_id)).toEqual([ids[0], ...ids, ...ids]);
  });

  it('is not found if nobody has submitted it: after one wait if it is new', async () => {
    const { client } = suite;
    const notFound = { reason: 'INSTANCE_NOT_FOUND', message: expect.stringContaining('there is no instance') };
    const order: string[] = [];
    const refused = async (name: string, call: Promise<unknown>): Promise<void> => {
      await expect(call).rejects.toMatchObject(notFound);
      order.push(name);
    };
    const began = systemClock.monotonic();
    await Promise.all([
      refused('new', client.get(newId())),
      refused('new', client.wait(newId())),
      refused('old', client.get(oldId)),
    ]);
    expect(order).toEqual(['old', 'new', 'new']);
    // A wait that held each of its tries would take 10 s.
    expect(systemClock.monotonic() - began).toBeLessThan(8_000);
  });
});
