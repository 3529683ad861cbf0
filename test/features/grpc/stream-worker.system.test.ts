// System parts: python, protoc, grpc_plugin.
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import type { Hello } from '../../../shared/grpc/generated/lts/v1/Hello.ts';
import { packageRoot } from '../../../shared/package-root.ts';
import { stateOf, Suite } from '../../harness/one-process/suite.ts';
import { eventually } from '../../kit/eventually.ts';
import { ServiceProcess } from '../../kit/service-process.ts';
import { TcpProxy } from '../../kit/tcp-proxy.ts';
import { Caller } from '../../harness/protocol/caller.ts';
import { WorkStream } from '../../harness/protocol/work-stream.ts';
import { type PythonProgram, PythonStubs } from '../../harness/protocol/python-program.ts';

const example = join(packageRoot, 'clients/grpc/stream_worker.py');
const suite = new Suite();
let stubs: PythonStubs;
let caller: Caller;

beforeAll(async () => {
  stubs = new PythonStubs();
  await suite.start('sqlite', { settings: { coordinate: 'shared-*', lostAfter: '2m' } });
  caller = new Caller(suite.address);
});

afterAll(async () => {
  caller.close();
  await suite.stop();
  stubs.remove();
});

function start(group: string, address = suite.address): PythonProgram {
  const worker = stubs.start(example, [address, group]);
  onTestFinished(() => worker.kill());
  return worker;
}

/** Returns the task ids for which the code of these workers was called. A shard's is its index. */
const calls = (...workers: PythonProgram[]): string[] =>
  workers.flatMap(({ lines }) => lines.flatMap((line) => /^run (.*)/.exec(line)?.[1] ?? [])).toSorted();

describe('the example of a stream worker', () => {
  async function startBehindProxy(group: string): Promise<[PythonProgram, TcpProxy]> {
    const proxy = await TcpProxy.start(Number(suite.address.split(':')[1]));
    onTestFinished(() => proxy.stop());
    return [start(group, proxy.connect), proxy];
  }

  it('has fewer than 100 lines of at most 120 characters', () => {
    const lines = readFileSync(example, 'utf8').split('\n');
    expect([lines.length <= 100, lines.filter((line) => line.length > 120)]).toEqual([true, []]);
  });

  it('runs more jobs than it has slots, and reports errors and timeouts', async () => {
    const worker = start('plain');
    const tasks = 'abcdefghijkl'.split('');
    const runs = await Promise.all(
      tasks.map((task) => suite.run(task, { node_group: 'plain', type: 'echo', payload: 'x' })),
    );
    expect([runs.map(({ message }) => message), calls(worker)]).toEqual([tasks.map((task) => `${task} got x`), tasks]);
    const wait = { node_group: 'plain', type: 'wait' };
    expect((await suite.run('bad', { ...wait, payload: 'x' })).message).toContain('ValueError');
    expect((await suite.run('slow', { ...wait, execution_timeout: 100 })).message).toContain('TimeoutError');
  });

  it('keeps its attempt over a lost connection, and stops it at a cancel', async () => {
    const [worker, proxy] = await startBehindProxy('cut');
    const id = await suite.submit('long', { node_group: 'cut', type: 'wait', payload: '3600' });
    await eventually(() => calls(worker).length > 0);
    proxy.cut();
    await suite.run('next', { node_group: 'cut', type: 'echo' });
    await suite.client.cancel({ node_group: 'cut', task_id: 'long' });
    expect([stateOf(await suite.ended(id)), calls(worker)]).toEqual(['CANCELLED', ['long', 'next']]);
  });

  it('finishes its job at SIGTERM, and exits', async () => {
    const worker = start('deployed');
    const id = await suite.submit('slow', { node_group: 'deployed', type: 'wait', payload: '2' });
    await eventually(() => calls(worker).length > 0);
    worker.kill('SIGTERM');
    expect(await worker.exited()).toBe(0);
    expect(await suite.ended(id)).toMatchObject({ message: 'slow got 2', attempt: 1 });
  });

  it.each(['result', 'ack'])('runs a job once although its %s is lost', async (node_group) => {
    const [worker, proxy] = await startBehindProxy(node_group);
    // The second is the end of a gRPC message with a ResultsAck of sequence 1.
    if (node_group === 'result') proxy.swallowOnce('up', (bytes) => bytes.includes('a got x'));
    else proxy.swallowOnce('down', (bytes) => bytes.includes(Buffer.from('0422020801', 'hex')));
    const work = { node_group, type: 'echo', payload: 'x' };
    expect((await suite.run('a', work)).message).toBe('a got x');
    await eventually(() => proxy.spent);
    await suite.run('b', work);
    expect(calls(worker)).toEqual(['a', 'b']);
  });
});

describe('shards_only', () => {
  function open(group: string, fields: Hello): WorkStream {
    const stream = new WorkStream(caller, { group });
    stream.send({ hello: { node_id: 'n', incarnation: stream.incarnation, node_group: group, ...fields } });
    return stream;
  }

  it.each([0, 2])(
    'is advised with an agent, after which four shards are four calls (max_parallel %i)',
    async (max_parallel) => {
      const node_group = `advised-${max_parallel}`;
      // This is also what a tracker that lacks the field sees of the example.
      const plain = open(node_group, { types: ['echo'] });
      await plain.until('owns');
      plain.send({ inventory: { end: true } });
      plain.send({ slots: { granted: 4 } });
      const id = await suite.submit('four', { node_group, type: 'echo', sharding: { count: 4, max_parallel } });
      const advice = (pattern: RegExp): Promise<string> =>
        eventually(async () => pattern.exec((await suite.lts('job', 'explain', id)).replaceAll(/\s+/g, ' '))?.[1]);
      await advice(/set (shards_only) in Hello.* then start lts agent/);
      await plain.goodbye();
      const worker = start(node_group);
      const command = await advice(/into shards; start lts (agent --group \S+ --cut \w+)/);
      expect([plain.tasks, calls(worker)]).toEqual([[], []]);
      const agent = new ServiceProcess(command.split(' '), {
        LTS_TRACKERS: suite.trackerAddress,
        LTS_DATA_DIR: join(suite.folder, node_group),
      });
      onTestFinished(async () => {
        await agent.stop();
      });
      expect([stateOf(await suite.ended(id)), calls(worker)]).toEqual(['SUCCEEDED', ['0', '1', '2', '3']]);
      const all = await suite.run('all', { node_group, type: 'echo', sharding: { broadcast: true } });
      expect([stateOf(all), calls(worker).length]).toEqual(['SUCCEEDED', 5]);
    },
  );

  it('lets the shared coordinator cut: a broadcast calls each worker once', async () => {
    const workers = [start('shared-all'), start('shared-all')];
    await eventually(async () => (await suite.lts('node', 'list')).match(/python-.*shared-all/g)?.length === 2);
    const run = await suite.run('all', { node_group: 'shared-all', type: 'echo', sharding: { broadcast: true } });
    expect([stateOf(run), workers.map((worker) => calls(worker).length)]).toEqual(['SUCCEEDED', [1, 1]]);
  });

  it('repeats only the failed shard at a retry', async () => {
    const program = join(stubs.folder, 'failing.py');
    writeFileSync(
      program,
      readFileSync(example, 'utf8').replace("return f'", 'assert task.job.shard.index\n        $&'),
    );
    const worker = stubs.start(program, [suite.address, 'shared-again']);
    onTestFinished(() => worker.kill());
    await suite.retryFailed(
      await suite.run('two', { node_group: 'shared-again', type: 'echo', sharding: { count: 2 } }),
    );
    expect(calls(worker)).toEqual(['0', '0', '1']);
  });

  it('is refused beside shards, for which an older tracker would send the uncut job', async () => {
    expect(await open('both', { shards: true, shards_only: true }).ended()).toMatchObject({ reason: 'BAD_FRAME' });
  });
});
