// Needs Linux: it listens on 127.0.0.2.
import dns from 'node:dns';
import { Client, credentials, type MethodDefinition, type Server } from '@grpc/grpc-js';
import { service } from 'grpc-health-check';
import { afterEach, describe, expect, it, vi } from 'vitest';
import { systemClock } from '../time/clock.ts';
import { Health } from './health.ts';
import { createServer, listen } from './listen.ts';
import { clientOptions } from './options.ts';

const servers: Server[] = [];
afterEach(() => {
  vi.restoreAllMocks();
  for (const server of servers.splice(0)) server.forceShutdown();
});

async function serve(host: string, port: number): Promise<number> {
  const server = createServer();
  servers.push(server);
  new Health([]).addTo(server);
  return listen(server, host, port);
}

function answers(client: Client): Promise<boolean> {
  const { path, requestSerialize, responseDeserialize } = service['Check'] as MethodDefinition<object, object>;
  const options = { deadline: systemClock.now() + 60_000 };
  return new Promise((resolve) => {
    client.makeUnaryRequest(path, requestSerialize, responseDeserialize, { service: '' }, options, (error) =>
      resolve(error === null),
    );
  });
}

describe('a client of a name', () => {
  it('soon reaches its server again when that returns at another address', async () => {
    let address = '127.0.0.1';
    vi.spyOn(dns.promises, 'lookup').mockImplementation((() => Promise.resolve([{ address, family: 4 }])) as never);
    vi.spyOn(dns.promises, 'resolveTxt').mockRejectedValue(new Error('there is none'));
    const port = await serve(address, 0);
    const client = new Client(`tracker:${port}`, credentials.createInsecure(), clientOptions);
    expect(await answers(client)).toBe(true);
    servers.pop()?.forceShutdown();
    address = '127.0.0.2';
    await serve(address, port);
    // Counted in attempts, which slow down with the machine: in the 30 s that the library waits by itself there are 300.
    let attempts = 0;
    for (; attempts < 400 && !(await answers(client)); attempts++) await systemClock.sleep(100);
    client.close();
    expect(attempts).toBeLessThan(150);
  });
});
