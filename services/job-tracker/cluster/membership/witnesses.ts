import type { DocumentValue, Member, Registry } from '../../../../shared/registry/registry.ts';
import type { CatalogRow } from '../../store/catalog/catalog-store.ts';
import type { TrackerBoard } from './tracker-board.ts';
import { adoptionDocument } from '../store-identity.ts';

/** The place of the answers in the catalog. */
export const answersEntry = { kind: 'store-proof', name: 'answers' } as const;

/** Returns the text that a witness stores for a challenge. */
export function answerTo(challenge: string, witness: string): string {
  return `${challenge} ${witness}`;
}

/** Returns the stored answers, the newest last. */
export function answersIn(row: CatalogRow | undefined): string[] {
  return row === undefined ? [] : (JSON.parse(row.body) as { answers: string[] }).answers;
}

/**
 * The trackers whose store counts as the cluster's: those that are registered, unless a store was adopted after they had
 * joined. An adoption overrules them, since they may still work on the former store.
 */
export class Witnesses {
  readonly #registry: Registry;
  readonly #board: TrackerBoard;
  #adoption: string | undefined;

  constructor(registry: Registry, board: TrackerBoard) {
    this.#registry = registry;
    this.#board = board;
  }

  follow(onChange: () => void): void {
    this.#registry.document(adoptionDocument).watch((value) => {
      this.#adoption = adoptionIn(value);
      onChange();
    });
  }

  /** The value of the last adoption. Empty if the registry knows of none, and undefined until it has answered. */
  get adoption(): string | undefined {
    return this.#adoption;
  }

  /** The witnesses besides this tracker. */
  get others(): Member[] {
    return this.#board.peers.filter(({ incarnation }) => !this.isOverruled(incarnation));
  }

  /** Whether a store was adopted after this incarnation had joined. */
  isOverruled(incarnation: string): boolean {
    const joinedAfter = this.#board.rowOf(incarnation)?.adoption;
    return Boolean(this.#adoption) && joinedAfter !== undefined && joinedAfter !== this.#adoption;
  }

  /** Reads the last adoption again, because the notice of a change can come late. */
  async refresh(): Promise<void> {
    this.#adoption = adoptionIn(await this.#registry.document(adoptionDocument).read());
  }
}

function adoptionIn(value: DocumentValue | null): string {
  return value === null ? '' : Buffer.from(value.data).toString('latin1').slice(0, 64);
}
