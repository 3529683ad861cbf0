import { appendFileSync, existsSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';

/** A submission that was acked as durable. */
export interface Acked {
  kind: 'acked';
  id: string;
  /** Whether the job has on_worker_loss FAIL. */
  atMostOnce: boolean;
  needFeedback: boolean;
  /** Whether the job was only durable on the disk of the JobClient. */
  local?: boolean;
}

/** A submission that was refused or got no answer, so there is no guarantee for it. */
export interface Refused {
  kind: 'refused';
  at: number;
}

/** A cancel that was acked. */
export interface Cancelled {
  kind: 'cancelled';
  id: string;
  /** Whether the job had already ended as CANCELLED with the ack. */
  done: boolean;
  /** Number of the last attempt that was in the store after the ack. */
  attempts: number;
}

/**
 * The start of a run, recorded by the task itself. Files are opened for appending, so their order is the order of
 * events.
 */
export interface Started {
  kind: 'start';
  id: string;
  attempt: number;
  fence: number;
  pid: number;
  /** Whether the run is going to kill its worker. */
  kills?: boolean;
  /** It only waits for its parts, and needs no slot. */
  waits?: boolean;
  /** Group of the worker, if one process works for several, and the time, if it matters. */
  group?: string;
  at?: number;
}

/** The end of a run, recorded by the task itself. */
export interface Ended {
  kind: 'end';
  id: string;
  attempt: number;
  pid: number;
  /** The beginning of the result. Missing unless the runner has succeeded. */
  result?: string | undefined;
  /** It only waited for its parts, and needed no slot. */
  waits?: boolean;
  group?: string;
  at?: number;
}

/** A worker as it was started. */
export interface WorkerStarted {
  kind: 'worker';
  pid: number;
  group?: string;
  workThreads: number;
}

/** The end of a long block of a worker's runners, at a time of the host. */
export interface Unblocked {
  kind: 'unblocked';
  pid: number;
  at: number;
}

/** A result that a JobClient handled. */
export interface Delivered {
  kind: 'result';
  id: string;
  state: string;
}

/** An instance in the store after the quiet time. */
export interface Stored {
  kind: 'stored';
  id: string;
  state: string;
  /** The successful attempt and the beginning of its result, if the instance has SUCCEEDED. */
  success?: { attempt: number; result: string };
  /** The parts that the run has found missing. */
  missing?: string;
  attempts: { attempt: number; fence: number; outcome: string }[];
}

/** The election after the quiet time. */
export interface Election {
  kind: 'election';
  nodes: number;
  trackers: number;
}

/** Time from the end of the last fault until jobs were dispatched again. */
export interface Recovered {
  kind: 'recovered';
  afterMs: number;
  limitMs: number;
}

/**
 * An attempt that had not started and was sent again with the same number and token. From then on it belongs to the
 * later owner.
 */
export interface Resent {
  kind: 'resent';
  id: string;
  attempt: number;
}

/** Epochs of the commits in one partition, in the order of the store, without consecutive repetitions. */
export interface Owners {
  kind: 'owners';
  partition: number;
  epochs: number[];
}

/** Resources of a process at the end, and their limits. */
export interface Resources {
  kind: 'resources';
  process: string;
  rssMb: number;
  rssLimitMb: number;
  files: number;
  filesLimit: number;
}

export type Event =
  | Acked
  | Refused
  | Cancelled
  | Started
  | Ended
  | WorkerStarted
  | Unblocked
  | Delivered
  | Stored
  | Election
  | Recovered
  | Resent
  | Owners
  | Resources;

/** Number of characters of a result that the history keeps. */
export const resultLength = 100;

/** Fencing tokens are the epoch times this, plus a counter. */
const fencesPerEpoch = 2 ** 32;

/** The epoch of a fencing token. */
export function epochOf(fence: number): number {
  return Math.floor(fence / fencesPerEpoch);
}

/** Adds an event to a file of the history. */
export function record(folder: string, file: string, event: Event): void {
  appendFileSync(join(folder, `${file}.jsonl`), `${JSON.stringify(event)}\n`);
}

/** Reads all events of a folder, file by file. Ignores the incomplete last line of a killed process. */
export function readHistory(folder: string): Event[] {
  if (!existsSync(folder)) throw new Error(`there is no history in ${folder}`);
  return readdirSync(folder)
    .filter((name) => name.endsWith('.jsonl'))
    .sort()
    .flatMap((name) => readFileSync(join(folder, name), 'utf8').split('\n').flatMap(parseLine));
}

function parseLine(line: string): Event[] {
  if (line === '') return [];
  try {
    return [JSON.parse(line) as Event];
  } catch {
    return [];
  }
}
