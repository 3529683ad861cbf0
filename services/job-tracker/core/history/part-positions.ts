/*
 * A part without a name is named by its position: "2", or "north.2" if the part "north" has added it. In a rerun, the same
 * position may stand for other work, so such a part is recognized by its content, if no sibling has the same.
 *
 * Only in a rerun does a worker say that a part has no name (`Parent.occurrence`). Otherwise numbers count as positions if
 * none exceeds the number of siblings. They may still be ids, so a part takes over the work of another position only if its
 * own worker has said so (core/history/moved-parts.ts).
 */
import { decodeJob } from '../../../../shared/grpc/codecs/job-codec.ts';
import { contentHashOf } from '../../../../shared/workflow/part-content.ts';
import { possiblePartIds } from '../../../../shared/workflow/part-id.ts';
import { batchOf } from '../../../../shared/workflow/batches.ts';
import type { PartKey } from '../../store/queue-rows.ts';
import type { InstanceRow, WithStatus } from '../../store/status-store.ts';
import { partsWithJobs } from '../queue/part-pages.ts';
import { findPart } from '../queue/find-part.ts';

/** The parts that one adder has named by their positions. */
export interface Siblings {
  contents: Map<number, string>;
  /** The first position of each content. */
  positions: Map<string, number>;
  /** Contents that several have. */
  shared: Set<string>;
  /** Number of parts that the adder must have added if these are positions. */
  minCount: number;
}

/** The first name of each content among the positions of all adders, and whether any content comes twice. */
interface ContentIndex {
  names: Map<string, string>;
  hasEqualParts: boolean;
}

type Store = WithStatus<'listByIds' | 'findJobs' | 'findInstance'>;

/** A search of parts has reached its limit. */
export class TooManyParts extends Error {}

/** The positions of the parts of one run. They are read once, when they are first needed. */
export class PartPositions {
  readonly runId: string;
  readonly #store: Store;
  readonly #nodeGroup: string;
  readonly #maxParts: number;
  /** Number of parts by the id of their adder, which is empty for the run itself. */
  readonly #counts = new Map<string, number>();
  #byContent: Promise<ContentIndex> | undefined;
  #read: Promise<ReadonlyMap<string, Siblings>> | undefined;

  /** @param maxParts beyond this, methods that need the positions throw `TooManyParts` */
  constructor(store: Store, { id, nodeGroup }: Pick<InstanceRow, 'id' | 'nodeGroup'>, maxParts = Infinity) {
    this.#maxParts = maxParts;
    this.runId = id;
    this.#store = store;
    this.#nodeGroup = nodeGroup;
  }

  /** Returns them by the name of their adder, which is empty for the run itself. */
  byAdder(): Promise<ReadonlyMap<string, Siblings>> {
    return (this.#read ??= this.#readAll());
  }

  byContent(): Promise<ContentIndex> {
    return (this.#byContent ??= this.byAdder().then((byAdder) => {
      const index: ContentIndex = { names: new Map(), hasEqualParts: false };
      for (const [adder, { contents }] of byAdder)
        for (const [position, content] of contents)
          if (index.names.has(content)) index.hasEqualParts = true;
          else index.names.set(content, nameAt(adder, position));
      return index;
    }));
  }

  /** Whether a part has added parts. */
  async hasAdded(id: string): Promise<boolean> {
    await this.byAdder();
    return this.#counts.has(id);
  }

  async keyOf(name: string): Promise<PartKey> {
    const place = placeOf(name);
    const siblings = place && (await this.byAdder()).get(place.adder);
    const content = place && siblings?.contents.get(place.position);
    if (!place || !siblings || !content) return name;
    return [await this.keyOf(place.adder), place.position, content, !siblings.shared.has(content)];
  }

  /** Returns the name of the part that does the work with this key, if there is one. */
  async nameOf(key: PartKey): Promise<string | undefined> {
    if (typeof key === 'string') return (await findPart(this.#store, this.runId, key))?.taskId;
    const [adderKey, earlier, content, canMove] = key;
    const adder = await this.#adderOf(adderKey);
    const siblings = (await this.byAdder()).get(adder);
    const position = canMove ? siblings?.positions.get(content) : earlier;
    return position !== undefined && siblings?.contents.get(position) === content ? nameAt(adder, position) : undefined;
  }

  /** An adder whose content has changed is expected at its position. */
  async #adderOf(key: PartKey): Promise<string> {
    return typeof key === 'string' ? key : ((await this.nameOf(key)) ?? nameAt(await this.#adderOf(key[0]), key[1]));
  }

  async #readAll(): Promise<ReadonlyMap<string, Siblings>> {
    const [byAdder, counts] = [new Map<string, Siblings>(), this.#counts];
    const idsOf = (adder: string): string[] => (adder === '' ? [''] : possiblePartIds(this.runId, adder));
    const adderIds = new Map<string, string>();
    const run = { id: this.runId, nodeGroup: this.#nodeGroup };
    let listed = 0;
    for await (const { row, job: bytes } of partsWithJobs(this.#store, run)) {
      if (++listed > this.#maxParts) throw new TooManyParts();
      const [job, place] = [decodeJob(bytes), placeOf(row.taskId)];
      const adderId = job.parent?.added_by ?? '';
      counts.set(adderId, (counts.get(adderId) ?? 0) + 1);
      if (!place || job.shard || batchOf(row) || !idsOf(place.adder).includes(adderId)) continue;
      const { adder, position } = place;
      adderIds.set(adder, adderId);
      const siblings: Siblings = byAdder.get(adder) ?? {
        contents: new Map(),
        positions: new Map(),
        shared: new Set(),
        minCount: 0,
      };
      const content = contentHashOf(job);
      if (siblings.positions.has(content)) siblings.shared.add(content);
      siblings.contents.set(position, content);
      siblings.positions.set(content, Math.min(position, siblings.positions.get(content) ?? position));
      // A rerun has gaps where parts were refused.
      if (!row.occurrence) siblings.minCount = Math.max(siblings.minCount, position);
      byAdder.set(adder, siblings);
    }
    return new Map(
      [...byAdder].filter(([adder, { minCount }]) => minCount <= (counts.get(adderIds.get(adder) ?? '') ?? 0)),
    );
  }
}

/** Splits a name that may be a position. The adder is empty for the run itself. */
export function placeOf(name: string): { adder: string; position: number } | undefined {
  const [, adder = '', position] = /^(?:(.+)\.)?(0|[1-9]\d{0,8})$/s.exec(name) ?? [];
  return position === undefined ? undefined : { adder, position: Number(position) };
}

export function nameAt(adder: string, position: number): string {
  return adder === '' ? String(position) : `${adder}.${position}`;
}
