/**
 * A process that reads the same events as many open pages. In the process that submits jobs, this work would count as
 * time that the submits took.
 */
import { type ClientRequest, get } from 'node:http';
import { serve } from '../frame/child.ts';

let requests: ClientRequest[] = [];

function openPage(address: string): Promise<ClientRequest> {
  return new Promise((resolve, reject) => {
    const request = get(address, { agent: false }, (answer) => {
      if (answer.statusCode !== 200) reject(new Error(`the console answers ${answer.statusCode}`));
      answer.resume().on('error', () => undefined);
      answer.once('data', () => resolve(request));
    });
    request.once('error', reject);
  });
}

serve({
  async open({ address, count }: { address: string; count: number }): Promise<void> {
    requests = await Promise.all(Array.from({ length: count }, () => openPage(address)));
  },
  close(): void {
    for (const request of requests) request.on('error', () => undefined).destroy();
  },
});
