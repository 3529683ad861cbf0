// System parts: none.
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import { Application, installTimeoutMs } from '../../harness/deploy/application.ts';

const app = new Application('sentry');
beforeAll(() => app.install(), installTimeoutMs);
afterAll(() => app.remove());

it("the guide's line sends a failed job to Sentry with its exception, and no sleep, later retry or cancel", async () => {
  const lines: string[] = [];
  const server = createServer((request, response) => {
    void text(request).then((envelope) => {
      lines.push(...envelope.split('\n'));
      response.end('{}');
    });
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void server.close());
  const { port } = server.address() as AddressInfo;

  await app.run([process.execPath, 'worker.mjs'], { DSN: `http://key@127.0.0.1:${port}/1` });

  const events = lines.filter((line) => line.includes('"exception":')).map((line): unknown => JSON.parse(line));
  const values = [{ type: 'Declined', value: 'the card was declined' }];
  expect(events).toMatchObject([{ tags: { job: 'charge' }, exception: { values } }]);
});
