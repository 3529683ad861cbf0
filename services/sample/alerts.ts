import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { Client } from '@grpc/grpc-js';
import { openClient } from '../../shared/grpc/channel.ts';
import type { RequestOf } from '../../shared/grpc/methods.ts';
import { answerOf, startCall } from '../../shared/grpc/unary-call.ts';
import type { Started } from '../../shared/started.ts';
import { systemClock } from '../../shared/time/clock.ts';

const callTimeoutMs = 60_000;
const name = 'CatalogService/PutCatalogEntry';

/** Gives the shop a rule and a channel. Its receiver is in this process, so no notice leaves the machine. */
export async function startAlerts(gateway: string, access: string | undefined, started: Started): Promise<void> {
  const receiver = createServer((request, response) => request.resume().on('end', () => response.end()));
  await once(receiver.listen(0, '127.0.0.1'), 'listening');
  started.add({ drain: async () => receiver.close().closeAllConnections() });
  const url = `http://127.0.0.1:${(receiver.address() as AddressInfo).port}/`;
  const entries: RequestOf<typeof name>[] = [
    { name: 'sample-chat', value: { channel: { format: 'webhook', url } } },
    { name: 'sample-on-call', value: { alert: { to: ['sample-chat'] } } },
  ];
  const client = openClient(Client, gateway, access);
  try {
    for (const request of entries)
      await answerOf((answer) => startCall(client, { name, request }, systemClock.now() + callTimeoutMs, answer));
  } finally {
    client.close();
  }
}
