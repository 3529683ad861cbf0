import { LtsError } from '../../../../shared/errors/lts-error.ts';
import type { Logger } from '../../../../shared/log/logger.ts';
import type { Member, Registry } from '../../../../shared/registry/registry.ts';
import type { QueueStore } from '../../store/queue-store.ts';
import type { TrackerBoard } from './tracker-board.ts';
import { answersEntry, answersIn, answerTo, type Witnesses } from './witnesses.ts';

export interface StoreProofDeps {
  incarnation: string;
  board: TrackerBoard;
  witnesses: Witnesses;
  registry: Registry;
  store: Pick<QueueStore, 'catalog' | 'owners'>;
  /** Number of ticks in a session timeout. */
  sessionTicks: number;
  newChallenge(): string;
  /** Called when `isPassed` has become true. */
  onPassed(): void;
  /** Called with STORE_FOREIGN when this tracker works on another store than a witness. */
  onFailed(error: LtsError): void;
  log: Logger;
}

/** Number of answers of one witness that must be missing. A failover of the database can lose one. */
const maxMissingAnswers = 2;
/** Ticks beyond a session timeout after which a tracker logs that it waits. A killed witness has dropped out by then. */
const quietTicks = 5;

/**
 * Proves that this tracker works on the cluster's store. Copies share the id of a store, so the id cannot prove it.
 *
 * The tracker puts a random challenge on the board. Each witness writes it into its own store and then says so on the
 * board. The tracker passes when it finds one answer in its store. Without a witness it passes by the name of its store alone.
 *
 * A witness may only have been away, as after the registry has lost its data. So a tracker that has passed still checks
 * the answer of each witness that was started before it. Only missing answers end a tracker, never a silent witness.
 */
export class StoreProof {
  readonly #deps: StoreProofDeps;
  /** The incarnations that are known to share this tracker's store. */
  readonly #sharing = new Set<string>();
  readonly #missingAnswers = new Map<string, number>();
  #isPassed = false;
  #isReading = false;
  #ticks = 0;
  #ticksWithoutWitness = 0;

  constructor(deps: StoreProofDeps) {
    this.#deps = deps;
  }

  /** Puts up the challenge. The store must be open, or a copy that is made later could hold the answers. */
  begin(): void {
    this.#deps.board.update({ challenge: this.#deps.newChallenge() });
  }

  get isPassed(): boolean {
    return this.#isPassed;
  }

  /** Why this tracker has not passed yet. */
  get waitsFor(): string {
    const { witnesses, board } = this.#deps;
    const names = witnesses.others.map(({ nodeId, incarnation }) => {
      const fault = board.rowOf(incarnation)?.storeFault;
      return fault === undefined ? nodeId : `${nodeId} (${fault})`;
    });
    return names.length === 0
      ? 'the registry may have lost its data, so it waits for the running trackers to register again'
      : `no running tracker has confirmed it yet: ${names.join(', ')}; a killed one drops out after the session timeout, and one whose store is gone for good must be stopped`;
  }

  tick(): void {
    const { board, witnesses, sessionTicks, log } = this.#deps;
    if (board.isCurrent && !this.#isPassed) {
      this.#ticksWithoutWitness = witnesses.others.length === 0 ? this.#ticksWithoutWitness + 1 : 0;
      if (++this.#ticks === Math.ceil(sessionTicks) + quietTicks) log.warn('store.unproven', { why: this.waitsFor });
    }
    this.check();
  }

  /** Takes the next step after a change of the board. A read that fails is repeated at the next tick. */
  check(): void {
    const { board, witnesses, incarnation } = this.#deps;
    const challenge = board.rowOf(incarnation)?.challenge;
    if (this.#isReading || challenge === undefined || !board.isCurrent || witnesses.adoption === undefined) return;
    const open = this.#unchecked();
    const answering = open.filter((witness) => board.rowOf(witness.incarnation)?.answered?.includes(challenge));
    if (answering.length > 0) this.#read(this.#checkAnswers(challenge, answering));
    else if (this.#isPassed) return;
    else if (open.length === 0) this.#read(this.#passWithoutWitness());
    else if (open.every((witness) => this.#hasLostSameDatabase(witness))) this.#pass([]);
  }

  #read(reading: Promise<boolean>): void {
    this.#isReading = true;
    void reading
      .catch(() => false)
      .then((goesOn) => {
        this.#isReading = false;
        if (goesOn) this.check();
      });
  }

  #unchecked(): Member[] {
    const { witnesses, incarnation: own } = this.#deps;
    return witnesses.others.filter(
      ({ incarnation }) => !this.#sharing.has(incarnation) && (!this.#isPassed || incarnation < own),
    );
  }

  /** Returns whether there may be more to check. */
  async #checkAnswers(challenge: string, witnesses: readonly Member[]): Promise<boolean> {
    const answers = answersIn(await this.#deps.store.catalog.findEntry(answersEntry.kind, answersEntry.name));
    const found = witnesses.filter(({ incarnation }) => answers.includes(answerTo(challenge, incarnation)));
    if (found.length > 0) this.#pass(found);
    if (found.length === witnesses.length) return true;
    for (const witness of witnesses.filter((each) => !found.includes(each))) {
      const missing = (this.#missingAnswers.get(witness.incarnation) ?? 0) + 1;
      this.#missingAnswers.set(witness.incarnation, missing);
      if (missing < maxMissingAnswers) continue;
      this.#deps.board.update({ challenge: undefined });
      this.#deps.onFailed(foreignStore(witness));
      return false;
    }
    this.begin();
    return true;
  }

  /**
   * If the store names owners but the registry has no assignment, the registry has lost its data, and the owners get a
   * session timeout to register again. Returns whether there may be more to check.
   */
  async #passWithoutWitness(): Promise<boolean> {
    const { registry, store, sessionTicks, witnesses } = this.#deps;
    const mayBeWiped =
      this.#ticksWithoutWitness <= sessionTicks &&
      (await registry.document('assignment').read()) === null &&
      (await store.owners()).some(({ incarnation }) => incarnation !== '');
    if (witnesses.others.length > 0) return true;
    if (!mayBeWiped) this.#pass([]);
    return !mayBeWiped;
  }

  /** Such a witness cannot answer, as after a promotion or a new password, and this tracker is needed to go on. */
  #hasLostSameDatabase({ incarnation }: Member): boolean {
    const { board, incarnation: own } = this.#deps;
    const { storeFault, database } = board.rowOf(incarnation) ?? {};
    return storeFault !== undefined && database !== undefined && database === board.rowOf(own)?.database;
  }

  #pass(sharing: readonly Member[]): void {
    for (const { incarnation } of sharing) this.#sharing.add(incarnation);
    if (this.#isPassed) return;
    this.#isPassed = true;
    this.#deps.board.update({ adoption: this.#deps.witnesses.adoption });
    this.#deps.onPassed();
  }
}

function foreignStore({ nodeId, address }: Member): LtsError {
  return new LtsError(
    'STORE_FOREIGN',
    `this tracker does not see what tracker ${nodeId} at ${address} has just written, so one of the two works on a copy of the cluster's store, or on another one; give both the same --data-dir or --postgres-url, and run a copy only with a ZooKeeper of its own. After a failover, stop the former primary, or give it up with lts store adopt --force`,
  );
}
