import { z } from 'zod';
import { LtsError, toLtsError } from '../../../shared/errors/lts-error.ts';
import type { Logger } from '../../../shared/log/logger.ts';
import { parseDocument } from '../../../shared/registry/document-json.ts';
import type { DocumentValue, Registry, RegistryDocument } from '../../../shared/registry/registry.ts';
import type { Clock } from '../../../shared/time/clock.ts';
import type { CatalogStore } from '../store/catalog/catalog-store.ts';

/** A node that is to get no more work. */
export interface DrainedNode {
  nodeId: string;
  /** The incarnation that is shutting down. Empty if a user has drained the node, which lasts until it is undrained. */
  incarnation: string;
  /** Wall time in milliseconds, for display. */
  since: number;
  /** The group of the node's workers, if they have one. */
  group?: string | undefined;
  /** Set if the drain holds only for the workers of `group`, because its user may not operate other nodes. */
  isLimited?: boolean | undefined;
}

/** A user's drain of a node, or of its workers in one group. */
export type Drain = Pick<DrainedNode, 'nodeId' | 'group' | 'isLimited'>;

/** Schema of the document. Data from the registry is untrusted, so its size and form are checked. */
const schema = z
  .array(
    z.object({
      nodeId: z.string().min(1).max(128),
      incarnation: z.string().max(64),
      since: z.number().int(),
      group: z.string().max(64).optional(),
      isLimited: z.boolean().optional(),
    }),
  )
  .max(1_000);
const maxEntries = 1_000;
const maxTries = 10;
/** The kind of the catalog that has an entry for each drain. */
const storedKind = 'drained';

/**
 * The nodes that get no more work, because a user has drained them or they are shutting down. They are one document of
 * the registry, so that it survives restarts and every tracker follows it. A drained tracker is assigned nothing and a
 * drained worker is sent nothing; their current work ends normally. Any tracker writes the document by compare-and-set.
 * A registry in memory ends with the process, so the store has a copy of the users' drains then.
 */
export class DrainedNodes {
  readonly #document: RegistryDocument;
  readonly #copy: CatalogStore | undefined;
  readonly #clock: Clock;
  readonly #log: Logger;
  #nodes: readonly DrainedNode[] = [];
  #known = false;

  constructor(registry: Registry, clock: Clock, log: Logger, catalog?: CatalogStore) {
    this.#document = registry.document('drained');
    this.#copy = registry.kind === 'none' ? catalog : undefined;
    this.#clock = clock;
    this.#log = log;
  }

  /** Watches the document, and calls back at each change. */
  follow(onChange: () => void): void {
    this.#document.watch((value) => {
      this.#nodes = this.#decode(value);
      this.#known = true;
      onChange();
    });
  }

  /** Takes the drains from the store's copy, if there is one. Waits for a store that is away. */
  async restore(isStopped: () => boolean): Promise<void> {
    while (this.#copy !== undefined && !isStopped()) {
      const rows = await this.#copy.listEntries(storedKind).catch(() => this.#clock.sleep(1_000));
      if (!rows) continue;
      for (const { body, changedAt: since } of rows) {
        const drain = JSON.parse(body) as Drain;
        await this.#change((nodes) =>
          nodes.some((node) => isSame(node, drain)) ? undefined : [...nodes, { ...drain, incarnation: '', since }],
        );
      }
      return;
    }
  }

  /** Whether the document was seen. */
  get known(): boolean {
    return this.#known;
  }

  /** The nodes that users have drained. */
  get byUser(): DrainedNode[] {
    return this.#nodes.filter(({ incarnation }) => incarnation === '');
  }

  /** Whether a user has drained the node. `group` is that of a worker. */
  has(nodeId: string, group?: string): boolean {
    return isDrained(this.#nodes, nodeId, group);
  }

  /** Whether this incarnation is shutting down. */
  isLeaving(incarnation: string): boolean {
    return isLeaving(this.#nodes, incarnation);
  }

  /**
   * Returns whether the node was not drained before. `check` throws if it must not be drained in addition to the
   * others. It sees the list that the write replaces, so of two simultaneous drains one sees the other.
   */
  async drain(drain: Drain, check: (already: readonly DrainedNode[]) => void): Promise<boolean> {
    const isNew = await this.#change((nodes) => {
      if (nodes.some((node) => isSame(node, drain))) return undefined;
      check(nodes);
      return [...nodes, { ...this.#entry(drain.nodeId, ''), ...drain }];
    });
    const entry = { kind: storedKind, name: storedNameOf(drain), body: JSON.stringify(drain) };
    await this.#copy?.putEntry({ ...entry, revision: 1, changedAt: this.#clock.now() }, null);
    return isNew;
  }

  /** Ends the drains of a node that `mayEnd` allows, and returns whether there were any. */
  async undrain(nodeId: string, mayEnd: (drain: Drain) => boolean): Promise<boolean> {
    const ends = (node: DrainedNode): boolean => isByUser(node, nodeId) && mayEnd(node);
    if (this.#copy !== undefined)
      for (const drain of this.#decode(await this.#document.read()).filter(ends))
        await this.#copy.deleteEntry(storedKind, storedNameOf(drain), 1);
    return this.#change((nodes) => (nodes.some(ends) ? nodes.filter((node) => !ends(node)) : undefined));
  }

  /** Announces that this process will leave. Removes processes that have left, by `isAlive`. */
  async leaving(nodeId: string, incarnation: string, isAlive: (incarnation: string) => boolean): Promise<void> {
    await this.#change((nodes) => [
      ...nodes.filter((node) => node.incarnation === '' || isAlive(node.incarnation)),
      this.#entry(nodeId, incarnation),
    ]);
  }

  #entry(nodeId: string, incarnation: string): DrainedNode {
    return { nodeId, incarnation, since: this.#clock.now() };
  }

  /** Applies a change by compare-and-set. `change` returns undefined when there is nothing to change. */
  async #change(change: (nodes: DrainedNode[]) => DrainedNode[] | undefined): Promise<boolean> {
    for (let tries = 1; ; tries++) {
      const stored = await this.#document.read();
      const after = change(this.#decode(stored));
      if (after === undefined) return false;
      if (after.length > maxEntries)
        throw new LtsError('INVALID_ARGUMENT', `${maxEntries} nodes are drained already; undrain those that are gone`);
      try {
        await this.#document.write(Buffer.from(JSON.stringify(after)), stored?.version ?? 'create');
        return true;
      } catch (error) {
        if (toLtsError(error).reason !== 'VERSION_CONFLICT' || tries >= maxTries) throw error;
      }
    }
  }

  #decode(value: DocumentValue | null): DrainedNode[] {
    if (value === null) return [];
    const nodes = parseDocument(value.data, schema);
    if (nodes === undefined)
      this.#log.error('registry.failed', {
        what: 'the list of drained nodes in the registry cannot be read; no node counts as drained',
      });
    return nodes ?? [];
  }
}

/** Whether a user has drained the node. `group` is that of a worker. */
export function isDrained(nodes: readonly DrainedNode[], nodeId: string, group?: string): boolean {
  return nodes.some((node) => isByUser(node, nodeId) && (!node.isLimited || node.group === group));
}

function storedNameOf({ nodeId, group, isLimited }: Drain): string {
  return JSON.stringify(isLimited ? [nodeId, group] : [nodeId]);
}

function isSame(node: DrainedNode, drain: Drain): boolean {
  return node.incarnation === '' && storedNameOf(node) === storedNameOf(drain);
}

/** Whether this incarnation is shutting down. */
export function isLeaving(nodes: readonly DrainedNode[], incarnation: string): boolean {
  return nodes.some((node) => node.incarnation === incarnation);
}

function isByUser(node: DrainedNode, nodeId: string): boolean {
  return node.nodeId === nodeId && node.incarnation === '';
}
