// Runs a job that sleeps, one that asks for a later retry, one that is cancelled and one that fails.
import * as Sentry from '@sentry/node';
import { testScheduler } from 'light-task-scheduler/testing';
import { durable, RetryLater, withHooks } from 'light-task-scheduler/worker';

class Declined extends Error {
  name = 'Declined';
}

Sentry.init({ dsn: process.env.DSN });
const begun = Promise.withResolvers();
const plain = {
  sleeps: durable(({ sleep }) => sleep('grace', '1h')),
  later: () => Promise.reject(new RetryLater('1h')),
  cancelled: ({ signal }) =>
    new Promise((_, reject) => {
      signal.addEventListener('abort', () => reject(signal.reason));
      begun.resolve();
    }),
  charge: () => Promise.reject(new Declined('the card was declined')),
};
const runners = withHooks(plain, {
  onError: (error, { job }) => Sentry.captureException(error, { tags: { job: job.type } }),
});
const lts = await testScheduler({ workers: { shop: runners } });
const runs = await lts.client.submitMany(
  Object.keys(plain).map((type) => ({
    task_id: type,
    node_group: 'shop',
    type,
    max_retry_times: type === 'later' ? 1 : 0,
  })),
);
await begun.promise;
await runs[2].cancel();
await lts.advance('1m');
await lts[Symbol.asyncDispose]();
await Sentry.close();
