import { randomUUID } from 'node:crypto';
import { Client } from '@grpc/grpc-js';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { openClient } from '../../../shared/grpc/channel.ts';
import { contract } from '../../../shared/grpc/contract.ts';
import type { Hello } from '../../../shared/grpc/generated/lts/v1/Hello.ts';
import type { Task__Output } from '../../../shared/grpc/generated/lts/v1/Task.ts';
import type { WorkResponse__Output } from '../../../shared/grpc/generated/lts/v1/WorkResponse.ts';
import { derivedId } from '../../../shared/ids.ts';
import { type Postgres, startPostgres } from '../../kit/postgres.ts';
import { Fleet } from '../../harness/played/fleet.ts';

const { path, requestSerialize, responseDeserialize } = contract.WorkerService.service.Work;
let postgres: Postgres;
beforeAll(async () => void (postgres = await startPostgres()));
afterAll(() => postgres.stop());

/** Opens a stream that reports the tasks in `held` as successes, and adds those that it gets. */
function connect({ stage }: Fleet, hello: Hello, held: Task__Output[]): void {
  const stream = openClient(Client, stage.address).makeBidiStreamRequest(path, requestSerialize, responseDeserialize);
  const results = held.map((task) => ({
    ...task,
    incarnation: hello.incarnation ?? '',
    outcome: 'ATTEMPT_OUTCOME_SUCCESS' as const,
  }));
  stream.on('error', () => undefined);
  stream.on('data', ({ owns, tasks, drain }: WorkResponse__Output) => {
    held.push(...(tasks?.tasks ?? []));
    if (drain) stream.cancel();
    if (!owns) return;
    stream.write({ inventory: { held, end: true, question: owns.question } });
    stream.write({ results: { sequence: 1, results, granted: 9 } });
  });
  stream.write({ hello: { node_group: 'g', work_threads: 9, ...hello } });
}

describe.each(['SQLite', 'PostgreSQL'])('on %s', (store) => {
  it('any UUID keeps its attempts over a takeover, and has one run of @reboot', async () => {
    const fleet = await Fleet.open(store === 'SQLite' ? undefined : postgres.url);
    const { stage } = fleet;
    await fleet.submit('t', { cron_expression: '@reboot' });
    const workers = [
      // Read as times, these two would be in 1970 and in the year 10889.
      { incarnation: `00000000${randomUUID().slice(8)}`, is_new: true },
      { incarnation: `FFFFFFFF${randomUUID().slice(8).toUpperCase()}`, is_new: true },
      { incarnation: derivedId('v7', stage.clock.now()).toUpperCase(), is_new: false },
    ].map((hello, n) => ({ hello: { ...hello, node_id: `n${n}` }, held: [] as Task__Output[] }));
    for (const { hello, held } of workers) connect(fleet, hello, held);
    await stage.advance(1_000);
    await stage.restartTracker();
    for (const { hello, held } of workers) connect(fleet, { ...hello, is_new: false }, held);
    await stage.advance(1_000);
    expect(workers.map(({ held }) => held.length)).toEqual([1, 1, 1]);
    const { instances } = await fleet.do(stage.client.list({ node_group: 'g' }));
    expect(instances.map(({ state }) => state)).toEqual(workers.map(() => 'INSTANCE_STATE_SUCCEEDED'));
  });
});
