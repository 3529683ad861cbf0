import assert from 'node:assert/strict';
import { test, type TestContext } from 'node:test';
import { setTimeout } from 'node:timers/promises';
import Database from 'better-sqlite3';
import { testScheduler } from 'light-task-scheduler/testing';
import { openShop, runnersOf } from './shop.js';

const order = { id: 1, customer: 'ada@example.com', cents: 1_250 };

/** Opens a shop at noon. `work` stands for the time that a mail or PDF takes. */
async function start(t: TestContext, work: (to: string) => unknown = () => undefined) {
  const done: string[] = [];
  const record = async (to: string, text: string) => {
    await work(to);
    done.push(`${to} ${text}`);
  };
  const db = new Database(':memory:');
  const runners = runnersOf(db, { sendMail: record, savePdf: record });
  const lts = await testScheduler({ workers: { shop: runners }, now: '2027-03-01T12:00:00Z' });
  t.after(() => lts.close());
  return { lts, done, shop: await openShop(db, lts.client) };
}

await test('an order gets its mail and its PDF, and a refused one neither', async (t) => {
  const { lts, done, shop } = await start(t);
  shop.place(order);
  await lts.settle();
  assert.throws(() => shop.place({ ...order, cents: 5 }), /UNIQUE/);
  await lts.settle();
  assert.deepEqual(done, ['ada@example.com Thank you for order 1.', 'invoice-1.pdf Order 1: 12.50']);
});

await test('a customer has one job running at a time', async (t) => {
  let [running, most] = [0, 0];
  const { lts, done, shop } = await start(t, async () => {
    most = Math.max(most, ++running);
    await setTimeout(5);
    running--;
  });
  for (const id of [1, 2, 3]) shop.place({ ...order, id });
  await lts.settle();
  assert.deepEqual([done.length, most], [6, 1]);
});

await test('a mail is tried again', async (t) => {
  let failures = 2;
  const { lts, done, shop } = await start(t, (to) => assert.ok(to !== order.customer || failures-- <= 0));
  shop.place(order);
  await lts.advance('1m');
  assert.equal(done.at(-1), 'ada@example.com Thank you for order 1.');
});

await test('a large order gets its PDF only with an approval in time', async (t) => {
  const { lts, done, shop } = await start(t);
  for (const id of [1, 2]) shop.place({ ...order, id, cents: 100_000 });
  await lts.advance('2d');
  await shop.approve(1);
  await lts.advance('2d');
  await assert.rejects(shop.approve(2));
  const pdfs = done.filter((line) => line.startsWith('invoice'));
  assert.deepEqual(pdfs, ['invoice-1.pdf Order 1: 1000.00']);
});

await test('the report comes each night', async (t) => {
  const { lts, done, shop } = await start(t);
  await lts.advance('1d');
  shop.place(order);
  await lts.advance('1d');
  const reports = done.filter((line) => line.startsWith('boss'));
  assert.deepEqual(reports, ['boss@example.com 0 orders', 'boss@example.com 1 orders']);
});
