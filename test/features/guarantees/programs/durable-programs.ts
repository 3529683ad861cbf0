import { once } from 'node:events';
import { get, type IncomingMessage } from 'node:http';
import type { AroundHook } from '../../../../services/task-tracker/index.ts';
import type { Programs } from '../../../harness/programs/program.ts';

export const durablePrograms: Programs = {
  'settings-outside-steps': {
    runners: ({ act, durable, url }) => ({
      'settings-outside-steps': durable(async ({ step, sleep }) => {
        await fetch(url);
        await step('reserve', () => act('reserve'));
        await sleep('cooling off', 50);
        await import('node:zlib');
        await step('confirm', () => act('confirm'));
      }),
    }),
    effects: ['reserve', 'confirm'],
    deployAt: 'reserve',
  },
  'settings-after-a-race': {
    runners: ({ act, durable, url }) => ({
      'settings-after-a-race': durable(async ({ step, sleep, waitFor }) => {
        const paid = waitFor('payment', ['paid']);
        for (const round of [1, 2]) {
          if (await Promise.race([paid, sleep(`term ${round}`, 50)])) return;
          await fetch(url);
          await step(`remind ${round}`, () => act(`remind ${round}`));
        }
      }),
    }),
    effects: ['remind 1', 'remind 2'],
    deployAt: 'remind 1',
  },
  'steps-inside-a-hook': {
    runners: ({ act, durable, url, withHooks }) => {
      const checkIn: AroundHook = async (_, next) => {
        await fetch(url);
        return next();
      };
      const onboard = durable(async ({ step }) => {
        for (const name of ['create the account', 'welcome']) await step(name, () => act(name));
      });
      return withHooks({ 'steps-inside-a-hook': onboard }, { around: [checkIn] });
    },
    effects: ['create the account', 'welcome'],
    deployAt: 'create the account',
  },
  'steps-that-return-replies': {
    runners: ({ act, durable, url }) => ({
      'steps-that-return-replies': durable(async ({ step }) => {
        const { rows } = await step('query', async () => (await act('query'), { rows: [7], parse: Number }));
        await step('call', async () => {
          const [reply] = (await once(get(url), 'response')) as [IncomingMessage];
          await act('call');
          return reply.resume();
        });
        await step('book', () => act(`book ${rows[0]}`));
      }),
    }),
    effects: ['query', 'call', 'book 7'],
    deployAt: 'call',
  },
  'signal-in-an-earlier-step': {
    runners: ({ act, durable, url }) => ({
      'signal-in-an-earlier-step': durable(async ({ step }) => {
        const limited = (signal: AbortSignal): AbortSignal => AbortSignal.any([signal, AbortSignal.timeout(600_000)]);
        await step('rate', async ({ signal }) => (await fetch(url, { signal })).status);
        await step('tax', async ({ signal }) => (await fetch(url, { signal: limited(signal) })).status);
        await step('transfer', () => act('transfer'));
      }),
    }),
    effects: ['transfer'],
    deployAt: 'transfer',
  },
};
