import type { DocumentValue, Registry } from '../../../../shared/registry/registry.ts';
import type { Clock } from '../../../../shared/time/clock.ts';
import { storeDocument } from '../store-identity.ts';
import type { CatalogStore } from '../../store/catalog/catalog-store.ts';
import type { TrackerBoard } from './tracker-board.ts';
import { answersEntry, answersIn, answerTo, type Witnesses } from './witnesses.ts';

export interface StoreWitnessDeps {
  incarnation: string;
  board: TrackerBoard;
  witnesses: Witnesses;
  registry: Registry;
  catalog: CatalogStore;
  clock: Clock;
}

/** Number of answers that the store keeps. */
const keptAnswers = 500;

/**
 * The part of a registered tracker in the proofs of the others (`store-proof.ts`). It answers the challenges of the
 * trackers that join or were started after it. The oldest witness also keeps the name of the store in the registry,
 * which may have lost it and then have got that of a stranger.
 */
export class StoreWitness {
  readonly #deps: StoreWitnessDeps;
  #named: DocumentValue | null | undefined;
  #storeName = '';
  #isAnswering = false;
  #isNaming = false;

  constructor(deps: StoreWitnessDeps) {
    this.#deps = deps;
  }

  follow(storeName: string): void {
    this.#storeName = storeName;
    this.#deps.registry.document(storeDocument).watch((value) => {
      this.#named = value;
      this.check();
    });
  }

  /** Takes the next step after a change of the board. A write that fails is repeated at the next call. */
  check(): void {
    const { board, witnesses, incarnation } = this.#deps;
    if (!board.isCurrent || board.rowOf(incarnation)?.isJoining || witnesses.isOverruled(incarnation)) return;
    if (!this.#isAnswering) void this.#answer();
    if (!this.#isNaming) void this.#nameStore();
  }

  async #answer(): Promise<void> {
    const { board, incarnation: own } = this.#deps;
    const answered = board.rowOf(own)?.answered ?? [];
    const challenges = board.otherRows.flatMap(([incarnation, { isJoining, challenge }]) =>
      challenge !== undefined && (isJoining || incarnation > own) ? [challenge] : [],
    );
    const open = challenges.filter((challenge) => !answered.includes(challenge));
    if (open.length === 0) return;
    this.#isAnswering = true;
    try {
      if (await this.#store(open)) board.update({ answered: challenges });
    } catch {
      return;
    } finally {
      this.#isAnswering = false;
    }
    this.check();
  }

  /** Returns false if another witness has written at the same moment. */
  async #store(challenges: readonly string[]): Promise<boolean> {
    const { catalog, incarnation, clock } = this.#deps;
    const before = await catalog.findEntry(answersEntry.kind, answersEntry.name);
    const answers = [...answersIn(before), ...challenges.map((challenge) => answerTo(challenge, incarnation))];
    const body = JSON.stringify({ answers: answers.slice(-keptAnswers) });
    const revision = (before?.revision ?? 0) + 1;
    return catalog.putEntry({ ...answersEntry, revision, body, changedAt: clock.now() }, null);
  }

  async #nameStore(): Promise<void> {
    const { registry, witnesses, incarnation: own } = this.#deps;
    const [named, name] = [this.#named, Buffer.from(this.#storeName)];
    if (named === undefined || (named !== null && name.equals(named.data))) return;
    if (witnesses.others.some(({ incarnation }) => incarnation < own)) return;
    this.#isNaming = true;
    try {
      await witnesses.refresh();
      if (!witnesses.isOverruled(own)) await registry.document(storeDocument).write(name, named?.version ?? 'create');
    } catch {
      // The next tick tries again.
    } finally {
      this.#isNaming = false;
    }
  }
}
