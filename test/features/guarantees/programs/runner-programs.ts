import { AsyncLocalStorage } from 'node:async_hooks';
import type { NewPart } from '../../../../services/task-tracker/index.ts';
import type { Programs } from '../../../harness/programs/program.ts';

const flats = ['north', 'south', 'west'];
const partsFor = (type: string, ids: readonly string[]): NewPart[] =>
  ids.map((id) => ({ name: `${type}.${id}`, type, payload: id }));
const eachFlat = (verb: string): string[] => flats.map((flat) => `${verb} ${flat}`);

export const runnerPrograms: Programs = {
  'webhook-with-signal': {
    runners: ({ act, url }) => ({
      'webhook-with-signal': async ({ signal, markDone }) => {
        await fetch(url, { signal });
        await act('mark as delivered');
        markDone();
      },
    }),
    job: { on_worker_loss: 'FAIL' },
    effects: ['mark as delivered'],
    deployAt: 'mark as delivered',
  },
  'tenant-in-context': {
    runners: ({ act, url }) => {
      const tenant = new AsyncLocalStorage<string>();
      const backUp = async (): Promise<Response> => {
        const reply = await fetch(url);
        await act(`back up ${tenant.getStore()}`);
        return reply;
      };
      return { 'tenant-in-context': ({ job }) => tenant.run(job.text(), backUp) };
    },
    job: { payload: 'north' },
    effects: ['back up north'],
    deployAt: 'back up north',
  },
  'export-with-checkpoint': {
    runners: ({ act }) => ({
      'export-with-checkpoint': async ({ checkpoint, save, signal }) => {
        for (let at = Number(checkpoint ?? 0); at < flats.length; at++) {
          signal.throwIfAborted();
          await act(`export ${flats[at]}`);
          await save(at + 1);
        }
      },
    }),
    effects: eachFlat('export'),
    deployAt: 'export south',
  },
  'sleep-made-in-advance': {
    runners: ({ act, Outcome, records }) => ({
      'sleep-made-in-advance': async () => {
        const pause = await Promise.resolve(Outcome.sleep('1h'));
        return records.has('throttled') ? pause : act('sync');
      },
    }),
    effects: ['sync'],
    deployAt: 'sync',
  },
  'stream-with-a-parcel-in-transit': {
    runners: ({ act, stream, records }) => ({
      'stream-with-a-parcel-in-transit': stream({
        threads: 1,
        key: (flat: string) => flat,
        fetch: () => flats.filter((flat) => !records.has(flat)),
        process: async (flat: string) => {
          await act(`track ${flat}`);
          if (flat !== 'west') records.set(flat);
        },
      }),
    }),
    job: { max_retry_times: 1, retry_policy: { delay: 1 } },
    effects: eachFlat('track'),
    deployAt: 'track north',
    warning: /just processed/,
  },
  'rent-for-open-flats': {
    runners: ({ act, records }) => ({
      'rent-for-open-flats': async ({ runParts }) => {
        const open: string[] = [];
        for await (const { result } of (await runParts('meters', partsFor('meter', flats))).results())
          if (!records.effects.includes(`debit ${result}`)) open.push(result);
        await runParts('debits', partsFor('debit', open));
        await act('close the month');
      },
      meter: ({ job }) => job.text(),
      debit: ({ job }) => act(`debit ${job.text()}`),
    }),
    effects: [eachFlat('debit'), 'close the month'],
    deployAt: 'debit west',
  },
  'drafts-before-a-sleep': {
    runners: ({ act, Outcome }) => ({
      'drafts-before-a-sleep': async ({ runParts, signals }) => {
        await runParts('drafts', partsFor('draft', flats));
        return 'signed' in signals ? act('send the leases') : Outcome.sleep();
      },
      draft: ({ job }) => act(`draft ${job.text()}`),
    }),
    operate: async ({ submit, untilEffect, client, task }) => {
      await submit();
      await untilEffect('draft north');
      await client.signal(task, 'signed');
    },
    effects: [eachFlat('draft'), 'send the leases'],
    deployAt: 'draft south',
  },
  'shards-with-a-summary': {
    runners: ({ act }) => ({
      'shards-with-a-summary': { run: ({ shard }) => act(`clean ${flats[shard.index]}`), after: () => act('sum up') },
    }),
    job: { sharding: { count: 3 } },
    effects: [eachFlat('clean'), 'sum up'],
    deployAt: 'clean south',
  },
  'last-typed-job-wins': {
    runners: ({ act }) => ({ lock: () => act('lock'), unlock: () => act('unlock') }),
    operate: async ({ client, jobType, task: { task_id, node_group } }) => {
      const lock = jobType({ type: 'lock', node_group, replace_on_exist: true });
      const unlock = jobType({ type: 'unlock', node_group, replace_on_exist: true });
      await client.submit(lock.job({}, { task_id, delay: '1h' }));
      await client.submit(unlock.job({}, { task_id, same_type_only: false }));
    },
    effects: ['unlock'],
    deployAt: 'unlock',
  },
};
