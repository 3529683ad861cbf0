/**
 * Cuts a batch into rounds. The server applies the parts of a round in a fixed order, the phases below, and each part but
 * the last with a few statements for all its rows. The result must be the same as if the transitions ran one after the
 * other, so a transition begins a new round when it would overtake one that it may depend on.
 */
import type { Enroll, Fire } from '../../schedule-store.ts';
import type { Admit, Transition } from '../../transitions.ts';
import { requestsRow } from '../requests.ts';
import type { BatchNames } from './batch-names.ts';
import type { Row } from './row-bytes.ts';
import type { roundRow } from './rows.ts';
import { admitRow, endRow, enrollRow, fireRow, handRow, otherRow, stateRow } from './transition-rows.ts';

export type Round = Row<typeof roundRow>;

/** The phases of a round in their order. `runs` has the admits, hand-outs and ends. */
const phases = { runs: 0, fires: 1, enrolls: 2, others: 3 } as const;

/** Returns the rounds of a batch, and adds the names that their rows refer to. */
export function roundsOf(transitions: readonly Transition[], names: BatchNames): Round[] {
  const rounds = new Rounds(names);
  transitions.forEach((transition, at) => rounds.add(transition, at + 1));
  const requests = requestsRow(transitions);
  if (requests !== undefined) rounds.last.others.push(requests);
  return rounds.all.map((round) => round.row());
}

class OpenRound {
  readonly admits: Round['admits'] = [];
  readonly hands: Round['hands'] = [];
  readonly ends: Round['ends'] = [];
  readonly fires: Round['fires'] = [];
  readonly enrolls: Round['enrolls'] = [];
  readonly others: Round['others'] = [];
  /** The arrivals, schedules, tasks and ids that its transitions change. */
  readonly subjects = new Set<number | string>();
  hasKeyedStarts = false;
  readonly #jobs: Buffer[] = [];
  #jobBytes = 0;

  get lastUsedPhase(): number {
    if (this.others.length > 0) return phases.others;
    if (this.enrolls.length > 0) return phases.enrolls;
    return this.fires.length > 0 ? phases.fires : phases.runs;
  }

  /** Returns the position of the job, from 1. Jobs are not in their rows, because the server copies those several times. */
  addJob(job: Buffer): number {
    const offset = this.#jobBytes + 1;
    this.#jobs.push(job);
    this.#jobBytes += job.length;
    return offset;
  }

  row(): Round {
    const { admits, hands, ends, fires, enrolls, others } = this;
    const jobs = Buffer.concat(this.#jobs, this.#jobBytes);
    return { admits, jobs, has_keyed_starts: this.hasKeyedStarts, hands, ends, fires, enrolls, others };
  }
}

class Rounds {
  last = new OpenRound();
  readonly all = [this.last];
  readonly #names: BatchNames;

  constructor(names: BatchNames) {
    this.#names = names;
  }

  add(t: Transition, ord: number): void {
    switch (t.kind) {
      case 'admit':
        return this.#addAdmit(t, ord);
      // The change of a known arrival may overtake fires, which touch none. It may not overtake enrolls, since an end may
      // free their task.
      case 'start':
      case 'reassign':
        this.#roundFor(phases.fires, [t.seq]).hands.push(handRow(t, ord, this.#names));
        return;
      case 'finish':
        this.#roundFor(phases.fires, [t.seq]).ends.push(endRow(t, ord));
        return;
      case 'fire':
        return this.#addFire(t, ord);
      case 'enroll':
        return this.#addEnroll(t, ord);
      default:
        this.last.others.push(otherRow(t, ord, this.#names));
    }
  }

  #addAdmit(t: Admit, ord: number): void {
    // An admit overtakes nothing, since arrivals are numbered in the order of the batch. A second one with the same id
    // depends on whether the first is kept.
    const round = this.#roundFor(phases.runs, [t.id]);
    round.admits.push(admitRow(t, ord, this.#names, round.addJob(t.job)));
    round.hasKeyedStarts ||= t.start !== undefined && t.policy.limitKey !== undefined;
    if (t.runState !== undefined) round.others.push(stateRow(t, t.id, t.runState, this.#names));
  }

  #addFire(t: Fire, ord: number): void {
    const ids = [...t.runs, ...t.passed].map(({ id }) => id);
    const round = this.#roundFor(phases.fires, [`schedule ${t.sched}`, ...ids]);
    round.fires.push(fireRow(t, ord, this.#names));
    for (const { id, runState } of t.runs)
      if (runState !== undefined) round.others.push(stateRow(t, id, runState, this.#names));
  }

  #addEnroll(t: Enroll, ord: number): void {
    const round = this.#roundFor(phases.enrolls, [t.id, `${t.nodeGroup}\0${t.taskId}`]);
    round.enrolls.push(enrollRow(t, ord, this.#names));
  }

  /** Returns the last round, or a new one if that uses a phase after `latestPhase` or has one of these subjects. */
  #roundFor(latestPhase: number, subjects: readonly (number | string)[]): OpenRound {
    if (this.last.lastUsedPhase > latestPhase || subjects.some((subject) => this.last.subjects.has(subject))) {
      this.last = new OpenRound();
      this.all.push(this.last);
    }
    for (const subject of subjects) this.last.subjects.add(subject);
    return this.last;
  }
}
