import type { WorkerIdentity } from '../../queue-rows.js';
import type { SendMessage } from '../../journal-store.js';
import type { EndCause } from '../../../../../shared/job/ends/end-cause.js';
import type { CommitBatch } from '../../queue-store.js';
import type { RunState, Save, See, Signal } from '../../run-state-store.js';
import { type Alter, type EndRuns, type Enroll, type Fire, heldUntil, type Release } from '../../schedule-store.js';
import type { Transition } from '../../transitions.js';
import { endCauseCode, leftCodes, nextAttemptCode, outcomeCodes, stateCodes } from '../../common/codes.js';
import { policyText } from '../../common/policy-text.js';
import { requestsText } from '../requests.js';
import { changeCodes, sqlCodes } from '../sql-codes.js';
import { numbersBytes } from './array-bytes.js';
import { ArrayText, numbersText } from './array-text.js';
import { Places } from './places.js';
import { WorkerPlaces } from './worker-places.js';
import { EnrollSet, FireSet } from './schedule-codec.js';
import { runStateColumns } from '../../common/run-state-columns.js';
import { own } from '../function-sets.js';

/** The call of `lts.commit`. functions/commit/commit.sql describes its arguments. The last one marks the write first. */
export const commitText = `SELECT * FROM ${own}commit(${Array.from({ length: 18 }, (_, i) => `$${i + 1}`).join(', ')},
  CASE WHEN lts.mark_write($20, $21, $22) THEN $19::boolean END)`;

/** Maximum transitions of a commit. It has 8,192 numbers for owed results, two for each transition. */
export const maxTransitions = 4_095;

/** Length of a row of functions/commit/end_row.sql. */
const numbersPerEnd = 12;

/** In a round, `ends` and `hands` name each arrival only once. */
interface Round {
  admits: number;
  hands: number;
  ends: number;
}

/** Codes of the transitions that run alone, as functions/commit/alone_row.sql lists them. */
export const aloneCodes = {
  cancelId: 1,
  cancelTask: 2,
  promote: 3,
  late: 4,
  limit: 5,
  enrolls: 6,
  fires: 7,
  alter: 8,
  release: 9,
  endRuns: 10,
  limitKey: 11,
  hurry: 12,
  save: 13,
  signal: 14,
  addState: 15,
  see: 16,
  rest: 17,
  addRequests: 18,
  saveJournal: 19,
  message: 20,
} as const;
const { CLIENT_MADE_ID, REPLACES, FROM_FAILSTORE, IGNORES, SAME_TYPE_ONLY, WANTS_JOB, REASSIGNS } = sqlCodes;

/** Turns a batch into a few arrays, which cost little to build and to parse. */
export class BatchPacker {
  readonly #groups = new Places();
  readonly #groupParts: number[] = [];
  readonly #clients = new Places();
  readonly #workers = new WorkerPlaces();
  readonly #texts = new Places();
  readonly #rounds: number[] = [];
  readonly #admits: number[] = [];
  readonly #ids = new ArrayText();
  readonly #tasks = new ArrayText();
  readonly #jobs: Buffer[] = [];
  readonly #hands: number[] = [];
  readonly #ends: number[] = [];
  readonly #messages = new ArrayText();
  /** New policies of runs, by the index of their end. */
  readonly #policies: (string | undefined)[] = [];
  readonly #alone: number[] = [];
  readonly #aloneTexts = new ArrayText();
  readonly #inRound = new Set<number>();
  #round: Round = { admits: 0, hands: 0, ends: 0 };
  /** Fires that are applied after the round. */
  #fires = new FireSet();
  /** Enrolls that are applied after the fires. */
  #enrolls = new EnrollSet();
  #jobBytes = 0;
  #hasMessages = false;
  #usedAt = 0;

  /**
   * The values of `commitText`, without the mark.
   * @param careful an admit will probably find its id or its task in use
   */
  static values(batch: CommitBatch, careful: boolean): unknown[] {
    const packer = new BatchPacker();
    batch.transitions.forEach((transition, i) => packer.#add(transition, i + 1));
    const requests = requestsText(batch.transitions);
    if (requests !== undefined) packer.#single(0, aloneCodes.addRequests, 0, 0, 0, 0, requests, '');
    return packer.#finish(batch, careful);
  }

  #add(t: Transition, ord: number): void {
    switch (t.kind) {
      case 'admit':
        return this.#admit(t, ord);
      case 'start':
        this.#hand(
          t.seq,
          ord,
          t.partition,
          t.attempt,
          t.fence,
          this.#worker(t.worker, t.at),
          t.at,
          t.wantJob ? WANTS_JOB : 0,
        );
        return;
      case 'reassign':
        this.#hand(t.seq, ord, t.partition, t.attempt, 0, this.#worker(t.worker, t.at), t.at, WANTS_JOB | REASSIGNS);
        return;
      case 'finish':
        return this.#end(t, ord);
      case 'cancel':
        if (t.id === undefined)
          this.#single(
            ord,
            aloneCodes.cancelTask,
            t.partition,
            this.#group(t.nodeGroup, -1),
            t.at,
            t.bound?.max ?? 0,
            t.taskId ?? '',
            t.bound?.halted ? 'halted' : '',
          );
        else
          this.#single(
            ord,
            aloneCodes.cancelId,
            t.partition,
            this.#group(t.nodeGroup, -1),
            t.at,
            t.as === undefined ? 0 : withCause(stateCodes[t.as.state], t.as),
            t.id,
            t.as?.message ?? '',
          );
        return;
      case 'promote': {
        // Held runs are never due.
        const now = Math.min(t.now, heldUntil - 1);
        const [releaseAt, room] = [String(t.releaseAt ?? ''), String(t.room ?? '')];
        return this.#single(ord, aloneCodes.promote, t.partition, 0, now, t.limit, releaseAt, room);
      }
      case 'limitKey': {
        const group = this.#group(t.nodeGroup, t.partition);
        return this.#single(
          ord,
          aloneCodes.limitKey,
          t.partition,
          group,
          t.endsRest ? 1 : 0,
          0,
          t.key,
          JSON.stringify(t.limits),
        );
      }
      case 'rest':
        return this.#single(
          ord,
          aloneCodes.rest,
          t.partition,
          this.#group(t.nodeGroup, t.partition),
          t.until,
          0,
          t.key,
          '',
        );
      case 'hurry':
        return this.#single(ord, aloneCodes.hurry, t.partition, this.#group(t.nodeGroup, -1), t.at, 0, t.id, '');
      case 'save':
      case 'signal':
      case 'message':
      case 'see':
        return this.#addOfState(t, ord);
      case 'late':
        return this.#single(
          ord,
          aloneCodes.late,
          t.partition,
          this.#group(t.nodeGroup, -1),
          t.attempt,
          outcomeCodes[t.outcome],
          t.id,
          t.message,
        );
      case 'limit':
        return this.#single(
          ord,
          aloneCodes.limit,
          t.partition,
          this.#group(t.nodeGroup, t.partition),
          0,
          0,
          JSON.stringify(t.limits),
          '',
        );
      default:
        return this.#addOfSchedule(t, ord);
    }
  }

  #addOfState(t: Save | Signal | See | SendMessage, ord: number): void {
    const kind = t.kind === 'save' && t.journal ? 'saveJournal' : t.kind;
    const place = [ord, aloneCodes[kind], t.partition, this.#group(t.nodeGroup, -1)] as const;
    if (t.kind === 'message') this.#single(...place, t.at, 0, JSON.stringify([t.id, t.name, t.messageId]), t.value);
    else if (t.kind === 'save' && t.journal)
      this.#single(...place, t.fence, t.sequence, t.id + t.value, JSON.stringify(t.journal));
    else if (t.kind === 'save') this.#single(...place, t.fence, t.sequence, t.id, t.value);
    else if (t.kind === 'see') this.#single(...place, 0, 0, t.id, t.names.join(' '));
    else this.#single(...place, t.at, Number(t.endsWait), `${t.id} ${t.name}`, t.value);
  }

  #addOfSchedule(t: Enroll | Fire | Alter | EndRuns | Release, ord: number): void {
    switch (t.kind) {
      case 'enroll':
        return this.#enroll(t, ord);
      case 'fire':
        return this.#fire(t, ord);
      case 'alter':
        return this.#single(
          ord,
          aloneCodes.alter,
          t.partition,
          this.#group(t.nodeGroup, -1),
          t.at,
          changeCodes[t.change],
          t.taskId,
          JSON.stringify({ next: t.nextAt, version: t.version, most: t.bound?.max, halted: t.bound?.halted }),
        );
      case 'endRuns':
        return this.#single(
          ord,
          aloneCodes.endRuns,
          t.partition,
          this.#group(t.nodeGroup, -1),
          t.at,
          leftCodes[t.by],
          t.taskId,
          String(t.max),
        );
      case 'release':
        return this.#single(ord, aloneCodes.release, t.partition, 0, t.seq, t.at, '', '');
    }
  }

  #admit(t: Extract<Transition, { kind: 'admit' }>, ord: number): void {
    // Arrivals are numbered in the order of the batch.
    if (this.#fires.size + this.#enrolls.size > 0) this.#closeRound();
    const { start } = t;
    const policy = policyText(t.policy);
    this.#admits.push(
      ord,
      this.#group(t.nodeGroup, t.partition),
      t.needFeedback ? this.#clients.of(t.submitNodeGroup) : 0,
      this.#texts.of(t.type),
      policy === '' ? 0 : this.#texts.of(policy),
      t.priority,
      t.dueAt,
      t.createdAt,
      (t.clientId ? CLIENT_MADE_ID : 0) |
        (t.replaceOnExist ? REPLACES : 0) |
        (t.fromFailStore ? FROM_FAILSTORE : 0) |
        (t.ignoreOnExist ? IGNORES : 0) |
        (t.sameTypeOnly ? SAME_TYPE_ONLY : 0),
      this.#jobBytes + 1,
      t.job.length,
      start === undefined ? -1 : start.fence,
      start === undefined ? 0 : this.#worker(start.worker, t.createdAt),
    );
    this.#ids.add(t.id);
    this.#tasks.add(t.taskId);
    this.#jobs.push(t.job);
    this.#jobBytes += t.job.length;
    this.#round.admits++;
    if (t.runState !== undefined) this.#addState(t, t.id, t.runState);
  }

  #addState({ partition, nodeGroup }: Pick<Fire, 'partition' | 'nodeGroup'>, id: string, state: RunState): void {
    const columns = JSON.stringify({ ...runStateColumns(state), earlier: state.earlier?.id });
    this.#single(0, aloneCodes.addState, partition, this.#group(nodeGroup, -1), 0, 0, id, columns);
  }

  #hand(
    seq: number,
    ord: number,
    partition: number,
    ...rest: [attempt: number, fence: number, worker: number, at: number, flags: number]
  ): void {
    this.#meet(seq);
    this.#hands.push(ord, partition, seq, ...rest);
    this.#round.hands++;
  }

  #end(t: Extract<Transition, { kind: 'finish' }>, ord: number): void {
    this.#meet(t.seq);
    const { outcome, truncated, startedAt, message } = t.end;
    const flags = withCause(truncated ? 1 : 0, t.end);
    this.#ends.push(ord, t.partition, t.seq, t.attempt, outcomeCodes[outcome], flags, startedAt, t.at);
    if ('state' in t.next) this.#ends.push(stateCodes[t.next.state], 0, 0, 0);
    else this.#ends.push(nextAttemptCode(t.next), t.next.dueAt, t.next.retryTimes, t.next.lostTimes);
    this.#messages.add(message);
    const policy = 'state' in t.next ? undefined : t.next.policy;
    if (policy !== undefined) this.#policies[this.#ends.length / numbersPerEnd - 1] = policyText(policy);
    if (message !== '' || policy !== undefined) this.#hasMessages = true;
    this.#round.ends++;
  }

  #fire(t: Extract<Transition, { kind: 'fire' }>, ord: number): void {
    if (this.#enrolls.size > 0 || this.#fires.conflictsWith(t)) this.#closeRound();
    this.#fires.add(t, ord);
    for (const { id, runState } of t.runs) if (runState !== undefined) this.#addState(t, id, runState);
  }

  #enroll(t: Extract<Transition, { kind: 'enroll' }>, ord: number): void {
    if (this.#enrolls.conflictsWith(t)) this.#closeRound();
    this.#enrolls.add(t, ord, this.#group(t.nodeGroup, t.partition));
  }

  #single(
    ord: number,
    kind: number,
    partition: number,
    group: number,
    a: number,
    b: number,
    text: string,
    more: string,
  ): void {
    this.#closeRound();
    this.#pushAlone(ord, kind, partition, group, a, b, text, more);
  }

  #pushAlone(
    ord: number,
    kind: number,
    partition: number,
    group: number,
    a: number,
    b: number,
    text: string,
    more: string,
  ): void {
    this.#rounds.push(0, 0, 0);
    this.#alone.push(ord, kind, partition, group, a, b);
    this.#aloneTexts.add(text);
    this.#aloneTexts.add(more);
  }

  /**
   * Puts the second change of an arrival into the next round. Fires may run before that, since they do not touch known
   * arrivals; enrolls may not, since the end of an arrival may free their task.
   */
  #meet(seq: number): void {
    if (this.#inRound.has(seq) || this.#enrolls.size > 0) this.#closeRound();
    this.#inRound.add(seq);
  }

  #closeRound(): void {
    const { admits, hands, ends } = this.#round;
    if (admits + hands + ends > 0) this.#rounds.push(admits, hands, ends);
    this.#round = { admits: 0, hands: 0, ends: 0 };
    this.#inRound.clear();
    if (this.#fires.size > 0)
      this.#pushAlone(0, aloneCodes.fires, 0, 0, this.#fires.usedAt, this.#fires.max, ...this.#fires.texts());
    if (this.#enrolls.size > 0) this.#pushAlone(0, aloneCodes.enrolls, 0, 0, 0, 0, ...this.#enrolls.texts());
    this.#fires = new FireSet();
    this.#enrolls = new EnrollSet();
  }

  /** Returns the index of a group. Partition -1 means that the group is not created if it is missing. */
  #group(name: string, partition: number): number {
    const place = this.#groups.of(name);
    if (partition >= 0 || place > this.#groupParts.length) this.#groupParts[place - 1] = partition;
    return place;
  }

  #worker(worker: WorkerIdentity, at: number): number {
    if (at > this.#usedAt) this.#usedAt = at;
    return this.#workers.of(worker);
  }

  #finish({ epochs }: CommitBatch, careful: boolean): unknown[] {
    this.#closeRound();
    for (const policy of this.#policies) this.#messages.add(policy ?? '');
    const sorted = epochs.toSorted((a, b) => a.partition - b.partition);
    return [
      numbersText(sorted.map(({ partition }) => partition)),
      numbersText(sorted.map(({ epoch }) => epoch)),
      ArrayText.of(this.#groups.names()),
      numbersText(this.#groupParts),
      ArrayText.of(this.#clients.names()),
      this.#workers.text(),
      this.#usedAt,
      ArrayText.of(this.#texts.names()),
      numbersText(this.#rounds),
      numbersBytes(this.#admits),
      this.#ids.text(),
      this.#tasks.text(),
      Buffer.concat(this.#jobs, this.#jobBytes),
      numbersBytes(this.#hands),
      numbersBytes(this.#ends),
      // Most runs have no message.
      this.#hasMessages ? this.#messages.text() : '{}',
      numbersText(this.#alone),
      this.#aloneTexts.text(),
      careful,
    ];
  }
}

/** Packs the cause of an end into another number, as `lts.cause_in` reads it. */
function withCause(number: number, { endCause }: { endCause?: EndCause | undefined }): number {
  return number + (endCauseCode(endCause) << 8);
}
