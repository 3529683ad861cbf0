// System parts: postgres.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { type Failure, jobType } from '../../../services/task-tracker/job-type.ts';
import { eventually } from '../../kit/eventually.ts';
import { storesFor } from '../../kit/sized.ts';
import { group, Suite } from '../../harness/one-process/suite.ts';

describe.each(storesFor('postgres'))('failure handlers on %s', (store) => {
  const suite = new Suite();
  beforeAll(() => suite.start(store));
  afterAll(() => suite.stop());

  it('get the payload and the failure of whole runs after their last retry, and go with their owner', async () => {
    const retries = { max_retry_times: 1, retry_policy: { delay: 1 } };
    const invoice = jobType<{ order: number }>({ type: 'invoice', node_group: 'billing', ...retries });
    const handled: [number, Failure][] = [];
    const runners = {
      ...invoice.runner(() => Promise.reject(new Error('no card'))),
      ...invoice.onFailure(({ order }, failure) => void handled.push([order, failure])),
    };
    await suite.startWorker('b1', { nodeGroup: 'billing', runners });
    const declared = { owner: 'billing', revision: 1, jobs: [], failure_handlers: [invoice.failureHandler] };
    await suite.client.apply(declared);
    expect((await suite.client.apply(declared)).changes).toMatchObject([{ outcome: 'DEFINITION_OUTCOME_UNCHANGED' }]);
    await expect(suite.client.apply({ ...declared, owner: 'other' })).rejects.toThrow(/belongs to billing/);
    await suite.run('flow', {
      node_group: group,
      workflow: { steps: [{ name: 'far', job: invoice.step({ order: 1 }) }] },
    });
    await suite.ended((await suite.client.submit(invoice.job({ order: 2 }, { sharding: { count: 2 } }))).instance_id);
    const { instance_id: id } = await suite.client.submit(invoice.job({ order: 3 }, { task_id: 'third' }));
    await eventually(() => handled.length >= 2, { what: 'the handlers have run' });
    expect((await suite.client.list({ type: 'invoice.failed' })).instances).toHaveLength(2);
    expect(handled.toSorted(([a], [b]) => a - b)).toMatchObject([
      [2, { type: 'invoice', state: 'FAILED' }],
      [3, { instance_id: id, task_id: 'third', attempt: 2, message: expect.stringContaining('no card') }],
    ]);

    const file = join(suite.folder, 'handlers.yaml');
    writeFileSync(file, await suite.lts('export'));
    expect(await suite.lts('apply', file)).toMatch(/^1 entry is as the files say/);
    const all = { name: 'all', node_group: 'billing', type: '*', handler_type: 'report' };
    writeFileSync(file, JSON.stringify({ groups: [{ node_group: 'billing' }], failure_handlers: [all] }));
    expect(await suite.lts('apply', file, '--prune')).toMatch(/^outcome.*\nCREATED +handler +all\n(?!DELETED)/);
    const { changes } = await suite.client.apply({ ...declared, failure_handlers: [] });
    expect(changes).toMatchObject([{ kind: 'handler', name: 'invoice', outcome: 'DEFINITION_OUTCOME_DELETED' }]);
    expect(await suite.lts('handler', 'list')).toMatch(/^name.*\nall .*\n$/);
  });
});
