// Cases about a library's connections: many waits, a lost host name, an older server, an oversized request, and a clean stop.
import { expect } from 'vitest';
import { sized } from '../../../kit/sized.ts';
import type { Case } from './case.ts';
import type { Stage } from './stage.ts';

/** A gRPC connection has room for 256 calls. */
const waitCount = sized(300, 2_000);
/** Ticks come every 100 ms of the worker's own time, so a stalled machine adds none. */
const ticksPerSecond = 10;

async function waitBesideWorker(stage: Stage): Promise<void> {
  await stage.begin('waiter', { do: 'waits', count: waitCount });
  const openCalls: number[] = [];
  for (let sample = 0; sample < 3; sample++) {
    await stage.ticks('waiter', ticksPerSecond);
    openCalls.push(stage.proxy.openCalls);
  }
  // The first wait for a run may begin with a call of its own, so only the calm that follows is judged.
  expect(Math.min(...openCalls)).toBeLessThan(20);
  expect(await stage.run('beside', { do: 'return', text: 'ok' })).toBe('SUCCEEDED: ok');
  await endWaits(stage, waitCount);
}

async function endWaits(stage: Stage, count: number): Promise<void> {
  expect(await stage.finishWaits('waiter')).toBe(`SUCCEEDED: ${count}`);
  expect(stage.count('start', 'waiter')).toBe(1);
}

async function loseHostName(stage: Stage): Promise<void> {
  await stage.begin('outlasts');
  stage.hostName?.remove();
  // After so long, the default pauses of gRPC between two lookups exceed half a minute.
  for (let second = 0; second < 120; second += 10) await stage.ticks('outlasts', 10 * ticksPerSecond);
  await stage.submit('after', { do: 'return', text: 'ok' });
  stage.hostName?.restore();
  const ticksAtReturn = stage.count('tick', 'outlasts');
  await stage.until(() => stage.count('start', 'after') > 0);
  // Java remembers a failed lookup for ten seconds.
  expect(stage.count('tick', 'outlasts') - ticksAtReturn).toBeLessThan(15 * ticksPerSecond);
  stage.release('outlasts');
  expect(await stage.ended('outlasts')).toBe('SUCCEEDED: released');
  expect(stage.count('start', 'outlasts')).toBe(1);
}

async function meetOlderServer(stage: Stage, upgrade: () => Promise<void>): Promise<void> {
  const message = /the server at \S+ is older than this .*upgrade the JobTrackers, then the gateways/;
  await stage.submitByProgram('refused', '"type":"echo","payload":"a"', { exitCode: 3 });
  expect(stage.output).toMatch(/^refused OLDER_TRACKER: /m);
  expect(stage.output).toMatch(message);
  stage.output = '';
  stage.startWorker();
  await stage.until(() => message.test(stage.output));
  await upgrade();
  expect(await stage.run('after', { do: 'return', text: 'ok' })).toBe('SUCCEEDED: ok');
  await expect(stage.get('refused')).rejects.toMatchObject({ reason: 'INSTANCE_NOT_FOUND' });
}

async function stopCleanly(stage: Stage): Promise<void> {
  const isListedAs = async (states: string): Promise<boolean> => {
    const nodes = JSON.parse(await stage.server.lts('node', 'list', '-o', 'json')) as ListedNode[];
    const workers = nodes.filter((node) => node.node_group === stage.group && !node.coordinator);
    return workers.map(({ state }) => state.replace('NODE_STATE_', '')).join() === states;
  };
  await stage.begin('last');
  await stage.until(() => isListedAs('ONLINE'));
  const stopped = stage.stopWorker('SIGTERM');
  await stage.until(() => isListedAs('DRAINING'));
  await stage.submit('next', { do: 'return', text: 'ok' });
  stage.release('last');
  await stopped;
  await stage.until(() => isListedAs(''));
  expect(await stage.ended('last')).toBe('SUCCEEDED: released');
  expect(await stage.get('next')).toMatchObject({ state: 'INSTANCE_STATE_READY', attempt: 0 });
  stage.startWorker();
}

interface ListedNode {
  node_group: string;
  state: string;
  coordinator: boolean;
}

export const transportCases: readonly Case[] = [
  {
    name: 'a worker returns soon after the host name of its gateway does, with another address, and keeps its job',
    isLong: true,
    setup: { server: 'patient', usesGateway: true, hasHostName: true, lease: 600_000 },
    play: loseHostName,
  },
  {
    name: 'many waits share a few calls, beside the submits and the jobs of a worker',
    needs: ['waits'],
    setup: { hasProxy: true, usesGateway: true },
    play: waitBesideWorker,
  },
  {
    name: 'many waits end after a restart of the server',
    needs: ['waits'],
    isLong: true,
    setup: { server: 'patient', lease: 600_000 },
    play: async (stage) => {
      await stage.begin('waiter', { do: 'waits', count: 300 });
      await stage.ticks('waiter', ticksPerSecond);
      await stage.server.kill().then(() => stage.server.launch());
      await endWaits(stage, 300);
    },
  },
  {
    name: 'an older server carries out no call, and a worker begins after its upgrade',
    needs: ['submit'],
    setup: { hasProxy: true, usesGateway: true, startsWorkerLater: true },
    play: async (stage) => {
      stage.proxy.isOlder = true;
      await stage.submit('waiting', { do: 'return', text: 'ok' });
      await meetOlderServer(stage, async () => {
        expect(await stage.get('waiting')).toMatchObject({ attempt: 0 });
        stage.proxy.isOlder = false;
      });
      expect(await stage.ended('waiting')).toBe('SUCCEEDED: ok');
    },
  },
  {
    name: 'a gateway of 0.25.0 carries out no call, and a worker begins after its upgrade',
    needs: ['submit'],
    isLong: true,
    setup: { server: 'older', usesGateway: true, startsWorkerLater: true },
    play: (stage) => meetOlderServer(stage, () => stage.server.kill().then(() => stage.server.launch('plain'))),
  },
  {
    name: 'a worker that stops is listed as draining, takes no further job, and is not listed after its exit',
    setup: { server: 'patient' },
    play: stopCleanly,
  },
  {
    name: 'an oversized request is refused as invalid',
    needs: ['submit'],
    play: async (stage) => {
      const payload = 'x'.repeat(5 * 1024 * 1024);
      await stage.submitByProgram('oversized', `"type":"echo","payload":"${payload}"`, { exitCode: 3 });
      expect(stage.output).toMatch(/^refused INVALID_ARGUMENT: /m);
    },
  },
];
