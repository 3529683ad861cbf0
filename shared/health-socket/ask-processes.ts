import { readdirSync } from 'node:fs';
import { connect } from 'node:net';
import { join } from 'node:path';
import { messageOf } from '../errors/lts-error.ts';
import { type Clock, systemClock } from '../time/clock.ts';
import { parseSocketName } from './socket-path.ts';
import type { ProcessState } from './health-socket.ts';

/** The result of querying a process. */
export type ProcessAnswer =
  | { kind: 'state'; state: ProcessState }
  /** Nobody listens: the process was killed. */
  | { kind: 'dead' }
  /** The process has exited meanwhile. */
  | { kind: 'gone' }
  /** The process exists and does not answer. */
  | { kind: 'silent' }
  | { kind: 'failed'; why: string };

/** A process of this host with its answer. */
export interface AskedProcess {
  service: string;
  pid: number;
  answer: ProcessAnswer;
}

/** Queries in parallel all processes of this host whose sockets are in this folder, each with the timeout. */
export async function askProcesses(
  folder: string,
  timeoutMs: number,
  clock: Clock = systemClock,
): Promise<AskedProcess[]> {
  const asked = namesIn(folder).flatMap((name) => {
    const socketOwner = parseSocketName(name);
    return socketOwner === undefined ? [] : [{ ...socketOwner, name }];
  });
  const answers = await Promise.all(
    asked.map(async ({ service, pid, name }) => ({
      service,
      pid,
      answer: await askSocket(join(folder, name), timeoutMs, clock),
    })),
  );
  return answers
    .filter(({ answer }) => answer.kind !== 'gone')
    .toSorted((a, b) => a.service.localeCompare(b.service) || a.pid - b.pid);
}

/** Asks one socket. Never rejects. */
export function askSocket(path: string, timeoutMs: number, clock: Clock = systemClock): Promise<ProcessAnswer> {
  return new Promise((resolve) => {
    let text = '';
    const socket = connect(path);
    const end = (answer: ProcessAnswer): void => {
      timer.cancel();
      socket.destroy();
      resolve(answer);
    };
    const timer = clock.after(timeoutMs, () => end({ kind: 'silent' }));
    socket.setEncoding('utf8').on('data', (chunk: string) => (text += chunk));
    socket.once('end', () => end(readAnswer(text)));
    socket.once('error', (error: NodeJS.ErrnoException) => end(fromError(error)));
  });
}

function readAnswer(text: string): ProcessAnswer {
  try {
    return { kind: 'state', state: JSON.parse(text) as ProcessState };
  } catch (error) {
    return { kind: 'failed', why: `its answer cannot be read: ${messageOf(error)}` };
  }
}

function fromError(error: NodeJS.ErrnoException): ProcessAnswer {
  if (error.code === 'ECONNREFUSED') return { kind: 'dead' };
  if (error.code === 'ENOENT') return { kind: 'gone' };
  if (error.code === 'EACCES')
    return { kind: 'failed', why: 'this user has no right to ask it; run the command as the user of the process' };
  return { kind: 'failed', why: error.message };
}

function namesIn(folder: string): string[] {
  try {
    return readdirSync(folder);
  } catch {
    return [];
  }
}
