import { z } from 'zod';
import { parseDocument } from '../../../../shared/registry/document-json.ts';
import {
  type DocumentValue,
  isGood,
  type Member,
  type Registry,
  type RegistryDocument,
} from '../../../../shared/registry/registry.ts';
import { newestPerNode } from '../assign.ts';
import { unreachedStates } from '../lead.ts';

/** Maximum length of a fault in a row. */
const maxFaultLength = 500;
const id = z.string().max(64);
const fault = z.string().max(maxFaultLength);

/** Fields of later releases are kept, because each tracker writes the rows of the others back. */
const rowSchema = z.looseObject({
  address: z.string().max(300),
  /** Set until the tracker has registered for the first time. */
  isJoining: z.literal(true).optional(),
  /** Why it cannot use the store. */
  storeFault: fault.optional(),
  /** The PostgreSQL installation and database that it has reached last. */
  database: z.string().max(200).optional(),
  /** The last adoption of a store before it joined. */
  adoption: id.optional(),
  /** The value that it asks the others to write into their store. */
  challenge: id.optional(),
  /** The challenges that it has written into its store. */
  answered: z.array(id).optional(),
  /** The results of its probes, by the incarnation of the target: the fault, or the empty text for an answer. */
  probes: z.record(id, fault).optional(),
  /** Set while no tracker reaches its address. `address-check.ts` explains the states; an unknown one is ignored. */
  unreached: z
    .object({ state: z.enum(unreachedStates), why: fault })
    .optional()
    .catch(undefined),
});
const boardSchema = z.record(id, rowSchema);

/** The state that one tracker publishes for the others. */
export type TrackerRow = z.infer<typeof rowSchema>;

/** Number of ticks after which the row of a tracker that is not registered is removed. If it lives, it writes it again. */
const keptTicks = 60;

/** Shortens the text of a fault so that it fits into a row. */
export function asFault(text: string): string {
  return text.slice(0, maxFaultLength);
}

/**
 * A document of the registry with one row for each tracker, by incarnation. A tracker changes only its own row, and
 * writes only when that differs from the stored one. So a healthy cluster writes nothing, and a registry that has lost
 * its data gets all rows back.
 */
export class TrackerBoard {
  readonly #registry: Registry;
  readonly #document: RegistryDocument;
  readonly #incarnation: string;
  #stored: DocumentValue | null | undefined;
  #rows: Record<string, TrackerRow> = {};
  #registered: readonly Member[] | undefined;
  #own: TrackerRow | undefined;
  #absentTicks = new Map<string, number>();
  #isWriting = false;

  constructor(registry: Registry, incarnation: string) {
    this.#registry = registry;
    this.#document = registry.document('trackers');
    this.#incarnation = incarnation;
  }

  /** Puts up the row of this tracker, and follows the other rows and the registered trackers. */
  follow(address: string, onChange: () => void): void {
    this.#own = { address, isJoining: true };
    this.#document.watch((value) => {
      this.#stored = value;
      this.#rows = (value && parseDocument(value.data, boardSchema)) ?? {};
      onChange();
      this.#write();
    });
    this.#registry.watchMembers('job-tracker', (members) => {
      const newest = new Set(newestPerNode(members).map(({ incarnation }) => incarnation));
      this.#registered = members.filter(({ incarnation }) => newest.has(incarnation));
      if (newest.has(this.#incarnation)) this.update({ isJoining: undefined });
      onChange();
    });
  }

  /** Whether the rows and the registered trackers are known, and the registry answers. */
  get isCurrent(): boolean {
    return this.#stored !== undefined && this.#registered !== undefined && isGood(this.#registry.state);
  }

  /** Whether the registry has the row of this tracker as it is now. */
  get isPosted(): boolean {
    return toText(this.#own) === toText(this.#rows[this.#incarnation]);
  }

  /** The other registered trackers. */
  get peers(): Member[] {
    return (this.#registered ?? []).filter(({ incarnation }) => incarnation !== this.#incarnation);
  }

  /** The rows of the other trackers that are registered or joining, by incarnation. */
  get otherRows(): [string, TrackerRow][] {
    return Object.entries(this.#rows).filter(
      ([incarnation, row]) => incarnation !== this.#incarnation && (row.isJoining || this.#isRegistered(incarnation)),
    );
  }

  /** Returns the row of a tracker. For this tracker, that includes the changes that are not written yet. */
  rowOf(incarnation: string): TrackerRow | undefined {
    return incarnation === this.#incarnation ? this.#own : this.#rows[incarnation];
  }

  /** Changes the row of this tracker. Has no effect before `follow`. */
  update(change: Partial<TrackerRow>): void {
    if (this.#own === undefined) return;
    this.#own = { ...this.#own, ...change };
    this.#write();
  }

  /** Ages the rows of absent trackers, and repeats a write that has failed. */
  tick(): void {
    if (!this.isCurrent) return;
    const absent = Object.keys(this.#rows).filter((each) => each !== this.#incarnation && !this.#isRegistered(each));
    this.#absentTicks = new Map(absent.map((each) => [each, (this.#absentTicks.get(each) ?? 0) + 1]));
    this.#write();
  }

  #isRegistered(incarnation: string): boolean {
    return this.#registered?.some((member) => member.incarnation === incarnation) ?? false;
  }

  #write(): void {
    if (this.#isWriting || !this.isCurrent) return;
    const rows = Object.entries(this.#rows);
    const kept = rows.filter(([each]) => (this.#absentTicks.get(each) ?? 0) < keptTicks);
    if (this.isPosted && kept.length === rows.length) return;
    const text = JSON.stringify({ ...Object.fromEntries(kept), [this.#incarnation]: this.#own });
    const stored = this.#stored;
    this.#isWriting = true;
    void this.#document
      .write(Buffer.from(text), stored?.version ?? 'create')
      .catch(() => undefined)
      .then(() => {
        this.#isWriting = false;
        if (this.#stored !== stored) this.#write();
      });
  }
}

/** The schema puts the fields in one order, so that equal rows give equal texts. */
function toText(row: TrackerRow | undefined): string {
  return JSON.stringify(rowSchema.safeParse(row).data ?? null);
}
