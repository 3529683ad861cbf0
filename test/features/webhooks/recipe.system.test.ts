import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import type { Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { played } from '../../kit/played.ts';
import { blocksOf } from '../../rules/blocks.ts';

/** Bodies with their signatures, from `openssl dgst -sha256 -hmac secret`. */
const [first, second] = [
  ['{"id":"a"}', '2d51aa3c44d6cdc71b628911fbae9cadc393d199b422d87fd6f207f0330697d2'],
  ['{"id":"b"}', 'fb87971a075d6f40afa2f731a643f46b506063d40338701d1f835470a565eede'],
] as const;

it("the guide's receiver runs each signed event once, and no other", async () => {
  const effects: string[] = [];
  const lts = await played({ workers: { shop: { payment: ({ job }) => void effects.push(job.text()) } } });
  const folder = mkdtempSync(join(tmpdir(), 'lts-webhook-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const file = join(folder, 'receiver.mjs');
  writeFileSync(
    file,
    blocksOf('docs/guides/unique-jobs.md').find((block) => block.file === 'receiver.mjs')?.text ?? '',
  );
  const { webhookServer } = (await import(file)) as { webhookServer: (client: unknown, secret: string) => Server };
  const server = webhookServer(lts.client, 'secret').listen(0, '127.0.0.1');
  onTestFinished(() => void server.close());
  await once(server, 'listening');
  const post = async (body: string, signature: string): Promise<number> => {
    const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}/`;
    return (await fetch(url, { method: 'POST', body, headers: { 'x-signature': `sha256=${signature}` } })).status;
  };

  expect(await Promise.all([post(...first), post(...first)])).toEqual([204, 204]);
  expect([await post('{"id":"c"}', first[1]), await post('{"id":"c"}', '')]).toEqual([401, 401]);
  await lts.settle();
  expect([await post(...first), await post(...second)]).toEqual([204, 204]);
  await lts.settle();
  expect(effects).toEqual([first[0], second[0]]);
});
