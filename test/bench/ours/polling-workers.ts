import { Agent, request } from 'node:http';
import { json } from 'node:stream/consumers';
import { Client } from '@grpc/grpc-js';
import { openStreamClient } from '../../../shared/grpc/channel.js';
import { ConnectionPool } from '../../../shared/grpc/connection-pool.js';
import { answerOf, startCall } from '../../../shared/grpc/unary-call.js';

/** Calls a method of TaskService. */
export type TaskCall = (method: 'TakeTasks' | 'EndTask', request: object, signal: AbortSignal) => Promise<unknown>;

type Task = { instance_id: string; attempt: number; fencing_token: number | string };

/** Calls a gateway by gRPC. */
export function grpcCalls(gateway: string): TaskCall {
  const pool = new ConnectionPool(() => openStreamClient(Client, gateway), { keepsIdle: true });
  return async (method, fields, signal) => {
    let cancel = (): void => undefined;
    try {
      return await answerOf((answer) => {
        const sent = { name: `TaskService/${method}`, request: fields } as const;
        const call = pool.call((client) => startCall(client, sent, Infinity, answer));
        signal.addEventListener('abort', (cancel = () => call.cancel()));
      });
    } finally {
      signal.removeEventListener('abort', cancel);
    }
  };
}

/** Posts JSON to a console. */
export function jsonCalls(address: string): TaskCall {
  const options = {
    method: 'POST',
    agent: new Agent({ keepAlive: true }),
    headers: { 'content-type': 'application/json' },
  };
  return (method, fields, signal) =>
    new Promise((resolve, reject) => {
      request(`http://${address}/lts.v1.TaskService/${method}`, { ...options, signal }, (response) => {
        if (response.statusCode === 200) resolve(json(response));
        else reject(new Error(`${method} was answered with ${response.statusCode}`));
      })
        .on('error', reject)
        .end(JSON.stringify(fields));
    });
}

/** Starts loops that each take one task and end it at once. Returns a function that stops them, and throws their error. */
export function startPollers(call: TaskCall, group: string, count: number, onTask: () => void): () => Promise<void> {
  const loop = async (nodeId: string, signal: AbortSignal): Promise<void> => {
    const node = { node_group: group, node_id: nodeId };
    while (!signal.aborted) {
      const { tasks = [] } = (await call('TakeTasks', { ...node, types: ['default'] }, signal)) as { tasks?: Task[] };
      for (const { instance_id, attempt, fencing_token } of tasks) {
        onTask();
        await call(
          'EndTask',
          { ...node, instance_id, attempt, fencing_token, outcome: 'ATTEMPT_OUTCOME_SUCCESS' },
          signal,
        );
      }
    }
  };
  // A signal for each loop, because removing a listener takes time by their number.
  const stops = Array.from({ length: count }, () => new AbortController());
  const failures: unknown[] = [];
  const loops = stops.map(({ signal }, n) =>
    loop(`poller-${n}`, signal).catch((error) => signal.aborted || failures.push(error)),
  );
  return async () => {
    for (const stop of stops) stop.abort();
    await Promise.all(loops);
    if (failures.length > 0) throw failures[0];
  };
}
