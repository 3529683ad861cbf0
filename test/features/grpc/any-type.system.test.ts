import { Client } from '@grpc/grpc-js';
import { expect, it, onTestFinished } from 'vitest';
import { openClient } from '../../../shared/grpc/channel.ts';
import { methodNamed } from '../../../shared/grpc/contract.ts';
import type { WorkResponse__Output } from '../../../shared/grpc/generated/lts/v1/WorkResponse.ts';
import { newId } from '../../../shared/ids.ts';
import { played } from '../../kit/played.ts';

it.each([
  ['no types', {}, ['before', 'after']],
  ['the type of scripts', { types: ['lts.script'] }, ['script']],
  ['no types, from the Node.js library', { workflows: true }, ['script', 'before', 'call', 'after']],
])('a worker whose Hello has %s gets only what it can run', async (_name, hello, expected) => {
  const lts = await played({});
  await lts.client.submit({ node_group: 'g', task_id: 'script', script: { program: 'touch' } });
  await lts.client.submit({ node_group: 'g', task_id: 'before', type: 'own' });
  const { path, requestSerialize, responseDeserialize } = methodNamed('WorkerService/Work');
  const stream = openClient(Client, lts.address).makeBidiStreamRequest(path, requestSerialize, responseDeserialize);
  onTestFinished(() => stream.on('error', () => undefined).cancel());
  const got: unknown[] = [];
  stream.on('data', ({ owns, tasks }: WorkResponse__Output) => {
    got.push(...(tasks?.tasks ?? []).map(({ job }) => job?.task_id));
    if (!owns) return;
    stream.write({ inventory: { end: true, question: owns.question } });
    stream.write({ slots: { granted: 9 } });
  });
  stream.write({ hello: { node_id: 'w', incarnation: newId(), node_group: 'g', work_threads: 9, ...hello } });
  await lts.settle();
  await lts.client.submit({ node_group: 'g', task_id: 'call', web_call: { url: 'http://127.0.0.1/' } });
  await lts.client.submit({ node_group: 'g', task_id: 'after' });
  await lts.settle();
  expect(got).toEqual(expected);
});
