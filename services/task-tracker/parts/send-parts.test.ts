import type { Server, ServiceDefinition } from '@grpc/grpc-js';
import { afterEach, expect, it } from 'vitest';
import { rawContract } from '../../../shared/grpc/contract.ts';
import type { SubmitResult } from '../../../shared/grpc/generated/lts/v1/SubmitResult.ts';
import { createHandlers } from '../../../shared/grpc/handlers.ts';
import { createServer, listen } from '../../../shared/grpc/listen.ts';
import { silentLogger } from '../../../shared/log/logger.ts';
import { systemClock } from '../../../shared/time/clock.ts';
import { OwnerCalls } from './owner-calls.ts';
import { sendParts } from './send-parts.ts';

const servers: Server[] = [];
const never = new AbortController().signal;
afterEach(() => servers.splice(0).forEach((server) => server.forceShutdown()));

/** A tracker that gives each part this answer. */
async function tracker(answer: (part: string) => SubmitResult): Promise<{ server: Server; address: string }> {
  const server = createServer();
  servers.push(server);
  const { SubmitJobs } = rawContract.JobService.service;
  const answerAll = ({ jobs }: { jobs: Buffer[] }): Promise<object> =>
    Promise.resolve({ results: jobs.map((job) => answer(String(job))) });
  server.addService({ SubmitJobs } as unknown as ServiceDefinition, {
    SubmitJobs: createHandlers(silentLogger).unary(answerAll) as never,
  });
  return { server, address: `127.0.0.1:${await listen(server, '127.0.0.1', 0)}` };
}

const stores = (name: string) => (part: string) => ({
  outcome: 'SUBMIT_OUTCOME_ACCEPTED' as const,
  instance_id: `${part} at ${name}`,
});

it('sends parts to the next owner of the group, and finds another when that one is lost', async () => {
  const first = await tracker(stores('first'));
  const second = await tracker(stores('second'));
  let owner = first.address;
  const home = await tracker(() => ({ outcome: 'SUBMIT_OUTCOME_NOT_OWNER', reason: 'NOT_OWNER', owner }));
  const calls = new OwnerCalls(home.address, systemClock);
  const send = (name: string): Promise<string[]> => sendParts(calls, never, [{ name, bytes: Buffer.from(name) }]);
  expect(await send('a')).toEqual(['a at first']);
  owner = second.address;
  first.server.forceShutdown();
  expect(await send('b')).toEqual(['b at second']);
  await calls.close();
});
