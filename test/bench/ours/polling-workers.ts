import { Agent, request } from 'node:http';
import { json } from 'node:stream/consumers';
import { Client } from '@grpc/grpc-js';
import { openStreamClient } from '../../../shared/grpc/channel.ts';
import { ConnectionPool } from '../../../shared/grpc/connection-pool.ts';
import { answerOf, startCall } from '../../../shared/grpc/unary-call.ts';

/** Calls a method of TaskService. */
export type TaskCall = (
  method: 'TakeTasks' | 'ExchangeTasks',
  request: object,
  signal: AbortSignal,
) => Promise<unknown>;

type Task = { instance_id: string; attempt: number; fencing_token: number | string };
type Exchanged = { tasks?: Task[]; ends?: { error?: { retryable?: boolean } | null }[] };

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

/** Starts a worker whose every call ends the tasks of the last one. Returns a function that stops it, and throws its error. */
export function startExchanges(
  call: TaskCall,
  group: string,
  slots: number,
  onTask: () => void,
  nodeId = 'poller',
): () => Promise<void> {
  const stop = new AbortController();
  const fields = { node_group: group, node_id: nodeId, poll: { types: ['default'], max_tasks: slots } };
  const loop = async (): Promise<void> => {
    for (let ends: object[] = []; !stop.signal.aborted;) {
      const reply = (await call('ExchangeTasks', { ...fields, ends }, stop.signal)) as Exchanged;
      ends = ends.filter((_, index) => reply.ends?.[index]?.error?.retryable);
      for (const { instance_id, attempt, fencing_token } of reply.tasks ?? []) {
        onTask();
        ends.push({ instance_id, attempt, fencing_token, outcome: 'ATTEMPT_OUTCOME_SUCCESS' });
      }
    }
  };
  const failures: unknown[] = [];
  const ended = loop().catch((error) => stop.signal.aborted || failures.push(error));
  return async () => {
    stop.abort();
    await ended;
    if (failures.length > 0) throw failures[0];
  };
}

/** Starts workers with one slot each. Returns a function that stops them. */
export function startPollers(call: TaskCall, group: string, count: number, onTask: () => void): () => Promise<void> {
  const stops = Array.from({ length: count }, (_, n) => startExchanges(call, group, 1, onTask, `poller-${n}`));
  return async () => {
    await Promise.all(stops.map((stop) => stop()));
  };
}
