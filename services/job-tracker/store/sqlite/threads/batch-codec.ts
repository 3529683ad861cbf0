import type { GroupLimits } from '../../group-limits.ts';
import { endCauseOf } from '../../../../../shared/job/ends/end-cause.ts';
import type { WorkerIdentity } from '../../queue-rows.ts';
import type { CommitBatch, HeldEpoch } from '../../queue-store.ts';
import type { Bounded } from '../../schedule-store.ts';
import type { Admit, NextAttempt, Transition } from '../../transitions.ts';
import {
  endCauseCode,
  finalStateOf,
  nextAttemptCode,
  outcomeCodes,
  outcomeOf,
  outlivesScheduleCode,
  returnedCode,
  stateCodes,
} from '../../common/codes.ts';
import { JobPacker } from './packed-jobs.ts';
import { policyOf, policyText } from '../../common/policy-text.ts';
import { packSchedule, unpackSchedule } from './schedule-codec.ts';
import type { RequestKey } from '../../request-store.ts';
import type { RunState } from '../../run-state-store.ts';

/**
 * A batch on its way to the writer's thread: a column of numbers, a column of strings, and all jobs in one transferred
 * buffer. With cloned objects in both directions, `npm run bench -- --scenario throughput` has 0.81 of its rate.
 * A job is often a slice of a large network buffer, which must not be cloned with it.
 */
export interface PackedBatch {
  numbers: Float64Array<ArrayBuffer>;
  strings: string[];
  /** Strings that repeat. Their indexes are among the numbers. */
  names: string[];
  jobs: Uint8Array<ArrayBuffer>;
}

const kinds = [
  'admit',
  'start',
  'finish',
  'reassign',
  'cancel',
  'promote',
  'late',
  'limit',
  'enroll',
  'fire',
  'alter',
  'release',
  'endRuns',
  'limitKey',
  'hurry',
  'rest',
  'freeKey',
  'save',
  'signal',
  'see',
  'message',
  'passMessages',
] as const;
const kindCodes = Object.fromEntries(kinds.map((kind, code) => [kind, code])) as Record<Transition['kind'], number>;

/** Stands for the policy of a next attempt that keeps the stored one. The empty text is the default policy. */
const samePolicy = '=';

/** Packs the batch with copies of the jobs. */
export function packBatch(batch: CommitBatch): PackedBatch {
  const packer = new BatchPacker();
  packer.numbers.push(batch.epochs.length);
  for (const { partition, epoch } of batch.epochs) packer.numbers.push(partition, epoch);
  packer.numbers.push(batch.transitions.length);
  for (const transition of batch.transitions) packer.add(transition);
  return packer.finish();
}

/** Writes a batch column by column. */
export class BatchPacker {
  readonly numbers: number[] = [];
  readonly #strings: string[] = [];
  readonly #names = new Map<string, number>();
  readonly #jobs = new JobPacker();

  add(t: Transition): void {
    this.numbers.push(kindCodes[t.kind], t.partition);
    switch (t.kind) {
      case 'admit':
        this.#strings.push(t.id, t.taskId);
        this.numbers.push(
          this.name(t.nodeGroup),
          this.name(t.type),
          this.name(t.submitNodeGroup),
          this.name(policyText(t.policy)),
          t.priority,
          t.dueAt,
          t.createdAt,
          (t.clientId ? 1 : 0) |
            (t.needFeedback ? 2 : 0) |
            (t.replaceOnExist ? 4 : 0) |
            (t.fromFailStore ? 8 : 0) |
            (t.ignoreOnExist ? 16 : 0) |
            (t.sameTypeOnly ? 32 : 0) |
            (t.waitsInLine ? 64 : 0) |
            (t.start?.isAhead ? 128 : 0),
        );
        this.job(t.job);
        this.start(t.start);
        this.state(t.runState);
        this.request(t.request);
        break;
      case 'start':
        this.numbers.push(
          t.seq,
          t.attempt,
          t.fence,
          ...this.#worker(t.worker),
          t.at,
          t.wantJob ? 1 : 0,
          t.isAhead ? 1 : 0,
          t.policy ? 1 : 0,
        );
        if (t.policy) this.#strings.push(policyText(t.policy));
        break;
      case 'finish':
        this.#strings.push(t.end.message, t.end.lines ?? '');
        this.numbers.push(
          t.seq,
          t.attempt,
          outcomeCodes[t.end.outcome],
          t.end.truncated ? 1 : 0,
          endCauseCode(t.end.endCause),
          t.end.startedAt,
          t.at,
        );
        if ('state' in t.next) this.numbers.push(stateCodes[t.next.state]);
        else {
          this.numbers.push(nextAttemptCode(t.next), t.next.dueAt, t.next.retryTimes, t.next.lostTimes);
          this.#strings.push(t.next.policy === undefined ? samePolicy : policyText(t.next.policy));
        }
        break;
      case 'reassign':
        this.numbers.push(t.seq, t.attempt, ...this.#worker(t.worker), t.at);
        break;
      case 'cancel':
        this.#strings.push(t.id ?? t.taskId ?? '');
        this.numbers.push(this.name(t.nodeGroup), t.id !== undefined ? 0 : t.taskId !== undefined ? 1 : 2, t.at);
        this.numbers.push(t.as === undefined ? 0 : stateCodes[t.as.state], endCauseCode(t.as?.endCause));
        this.numbers.push(t.skipsHandlers ? 1 : 0);
        if (t.as !== undefined) this.#strings.push(t.as.message);
        this.bound(t);
        break;
      case 'promote':
      case 'limitKey':
      case 'hurry':
      case 'rest':
      case 'freeKey':
      case 'save':
      case 'signal':
      case 'message':
      case 'passMessages':
      case 'see':
        // These are rare, so they need no columns.
        this.#strings.push(JSON.stringify(t));
        break;
      case 'late':
        this.#strings.push(t.id, t.message);
        this.numbers.push(t.attempt, outcomeCodes[t.outcome], this.name(t.nodeGroup));
        break;
      case 'limit':
        this.numbers.push(this.name(t.nodeGroup));
        this.#strings.push(JSON.stringify(t.limits));
        break;
      default:
        packSchedule(this, t);
    }
  }

  texts(...texts: string[]): void {
    this.#strings.push(...texts);
  }

  /** Writes a number that may be undefined. */
  optional(value: number | undefined): void {
    this.numbers.push(value ?? Number.NaN);
  }

  bound({ bound }: Bounded): void {
    this.numbers.push(bound === undefined ? 0 : bound.halted ? 2 : 1);
    if (bound !== undefined) this.numbers.push(bound.max);
  }

  job(job: Buffer | undefined): void {
    this.numbers.push(this.#jobs.add(job));
  }

  start(start: { worker: WorkerIdentity; fence: number } | undefined): void {
    if (start === undefined) this.numbers.push(-1);
    else this.numbers.push(start.fence, ...this.#worker(start.worker));
  }

  request(request: RequestKey | undefined): void {
    this.numbers.push(request?.content ?? NaN);
    if (request !== undefined) this.#strings.push(request.key);
  }

  state(state: RunState | undefined): void {
    this.numbers.push(state === undefined ? 0 : 1);
    if (state !== undefined) this.#strings.push(JSON.stringify(state));
  }

  finish(): PackedBatch {
    return {
      numbers: new Float64Array(this.numbers),
      strings: this.#strings,
      names: [...this.#names.keys()],
      jobs: this.#jobs.finish(),
    };
  }

  name(text: string): number {
    let at = this.#names.get(text);
    if (at === undefined) this.#names.set(text, (at = this.#names.size));
    return at;
  }

  #worker({ nodeId, incarnation }: WorkerIdentity): [number, number] {
    return [this.name(nodeId), this.name(incarnation)];
  }
}

/** Restores a packed batch. */
export function unpackBatch(packed: PackedBatch): CommitBatch {
  const reader = new BatchReader(packed);
  const epochs: HeldEpoch[] = [];
  for (let left = reader.number(); left > 0; left--)
    epochs.push({ partition: reader.number(), epoch: reader.number() });
  const transitions: Transition[] = [];
  for (let left = reader.number(); left > 0; left--) transitions.push(reader.transition());
  return { epochs, transitions };
}

/** Reads a batch in the order in which it was written. */
export class BatchReader {
  readonly #packed: PackedBatch;
  readonly #jobs: Buffer;
  #number = 0;
  #string = 0;
  #job = 0;

  constructor(packed: PackedBatch) {
    this.#packed = packed;
    this.#jobs = Buffer.from(packed.jobs.buffer, packed.jobs.byteOffset, packed.jobs.length);
  }

  number(): number {
    return this.#packed.numbers[this.#number++] as number;
  }

  text(): string {
    return this.#packed.strings[this.#string++] as string;
  }

  name(): string {
    return this.#packed.names[this.number()] as string;
  }

  #worker(): WorkerIdentity {
    return { nodeId: this.name(), incarnation: this.name() };
  }

  #attempt(): { seq: number; attempt: number } {
    return { seq: this.number(), attempt: this.number() };
  }

  transition(): Transition {
    const kind = kinds[this.number()] as Transition['kind'];
    const partition = this.number();
    switch (kind) {
      case 'admit':
        return this.#admit(partition);
      case 'start':
        return {
          kind,
          partition,
          ...this.#attempt(),
          fence: this.number(),
          worker: this.#worker(),
          at: this.number(),
          wantJob: this.number() === 1,
          isAhead: this.number() === 1 || undefined,
          ...(this.number() === 1 && { policy: policyOf(this.text()) }),
        };
      case 'finish':
        return this.#finish(partition);
      case 'reassign':
        return { kind, partition, ...this.#attempt(), worker: this.#worker(), at: this.number() };
      case 'cancel':
        return this.#cancel(partition);
      case 'promote':
      case 'limitKey':
      case 'hurry':
      case 'rest':
      case 'freeKey':
      case 'save':
      case 'signal':
      case 'message':
      case 'passMessages':
      case 'see':
        return JSON.parse(this.text()) as Transition;
      case 'late': {
        const [id, message, attempt] = [this.text(), this.text(), this.number()];
        const outcome = outcomeOf(this.number()) ?? 'EXCEPTION';
        return { kind, partition, nodeGroup: this.name(), id, attempt, outcome, message };
      }
      case 'limit':
        return { kind, partition, nodeGroup: this.name(), limits: JSON.parse(this.text()) as GroupLimits };
      default:
        return unpackSchedule(this, kind, partition);
    }
  }

  optional(): number | undefined {
    const value = this.number();
    return Number.isNaN(value) ? undefined : value;
  }

  bound(): Bounded {
    const kind = this.number();
    return kind === 0 ? {} : { bound: { max: this.number(), halted: kind === 2 } };
  }

  job(): Buffer | undefined {
    const length = this.number();
    return length < 0 ? undefined : this.#jobs.subarray(this.#job, (this.#job += length));
  }

  start(isAhead?: true): Admit['start'] {
    const fence = this.number();
    return fence === -1 ? undefined : { fence, worker: this.#worker(), isAhead };
  }

  request(): RequestKey | undefined {
    const content = this.number();
    return Number.isNaN(content) ? undefined : { content, key: this.text() };
  }

  state(): RunState | undefined {
    return this.number() === 0 ? undefined : (JSON.parse(this.text()) as RunState);
  }

  #admit(partition: number): Transition {
    const [id, taskId] = [this.text(), this.text()];
    const [nodeGroup, type, submitNodeGroup, policy] = [this.name(), this.name(), this.name(), this.name()];
    const [priority, dueAt, createdAt, flags] = [this.number(), this.number(), this.number(), this.number()];
    const job = this.job() ?? Buffer.alloc(0);
    return {
      kind: 'admit',
      id,
      partition,
      nodeGroup,
      taskId,
      type,
      priority,
      dueAt,
      createdAt,
      submitNodeGroup,
      job,
      clientId: (flags & 1) !== 0,
      needFeedback: (flags & 2) !== 0,
      replaceOnExist: (flags & 4) !== 0,
      fromFailStore: (flags & 8) !== 0,
      ignoreOnExist: (flags & 16) !== 0 || undefined,
      sameTypeOnly: (flags & 32) !== 0 || undefined,
      waitsInLine: (flags & 64) !== 0 || undefined,
      policy: policyOf(policy),
      start: this.start((flags & 128) !== 0 || undefined),
      runState: this.state(),
      request: this.request(),
    };
  }

  #cancel(partition: number): Transition {
    const [text, nodeGroup, by, at] = [this.text(), this.name(), this.number(), this.number()];
    const [as, endCause] = [this.number(), endCauseOf({ end_cause: this.number() })];
    return {
      kind: 'cancel',
      partition,
      nodeGroup,
      at,
      ...(this.number() === 1 && { skipsHandlers: true }),
      ...(by === 0 ? { id: text } : by === 1 ? { taskId: text } : {}),
      ...(as === 0
        ? {}
        : { as: { state: finalStateOf(as) as 'FAILED' | 'DISCARDED' | 'CANCELLED', message: this.text(), endCause } }),
      ...this.bound(),
    };
  }

  #finish(partition: number): Transition {
    const [seq, attempt, outcome, truncated, cause, startedAt, at, state] = [
      this.number(),
      this.number(),
      this.number(),
      this.number(),
      this.number(),
      this.number(),
      this.number(),
      this.number(),
    ];
    return {
      kind: 'finish',
      partition,
      seq,
      attempt,
      at,
      end: {
        outcome: outcomeOf(outcome) ?? 'EXCEPTION',
        message: this.text(),
        lines: this.text() || undefined,
        endCause: endCauseOf({ end_cause: cause }),
        truncated: truncated === 1,
        startedAt,
      },
      next:
        state <= 0
          ? {
              dueAt: this.number(),
              retryTimes: this.number(),
              lostTimes: this.number(),
              ...(state === returnedCode ? { isReturned: true } : state < 0 && { isHandOver: true }),
              ...(state === outlivesScheduleCode && { outlivesSchedule: true }),
              ...this.#nextPolicy(),
            }
          : { state: finalStateOf(state) },
    };
  }

  #nextPolicy(): Pick<NextAttempt, 'policy'> {
    const text = this.text();
    return text === samePolicy ? {} : { policy: policyOf(text) };
  }
}
