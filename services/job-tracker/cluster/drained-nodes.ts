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
}

/** Schema of the document. Data from the registry is untrusted, so its size and form are checked. */
const schema = z
  .array(z.object({ nodeId: z.string().min(1).max(128), incarnation: z.string().max(64), since: z.number().int() }))
  .max(1_000);
const maxEntries = 1_000;
const maxTries = 10;
/** The kind of the catalog that has an entry for each drained node, by its id. */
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
      for (const { name: nodeId, changedAt: since } of rows)
        await this.#change((nodes) =>
          isDrained(nodes, nodeId) ? undefined : [...nodes, { nodeId, incarnation: '', since }],
        );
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

  /** Whether a user has drained the node. */
  has(nodeId: string): boolean {
    return isDrained(this.#nodes, nodeId);
  }

  /** Whether this incarnation is shutting down. */
  isLeaving(incarnation: string): boolean {
    return isLeaving(this.#nodes, incarnation);
  }

  /**
   * Returns whether the node was not drained before. `check` throws if it must not be drained in addition to the
   * others. It sees the list that the write replaces, so of two simultaneous drains one sees the other.
   */
  async drain(nodeId: string, check: (already: readonly DrainedNode[]) => void): Promise<boolean> {
    const isNew = await this.#change((nodes) => {
      if (isDrained(nodes, nodeId)) return undefined;
      check(nodes);
      return [...nodes, this.#entry(nodeId, '')];
    });
    await this.#copy?.putEntry(
      { kind: storedKind, name: nodeId, revision: 1, changedAt: this.#clock.now(), body: '{}' },
      null,
    );
    return isNew;
  }

  /** Returns whether the node was drained before. */
  async undrain(nodeId: string): Promise<boolean> {
    await this.#copy?.deleteEntry(storedKind, nodeId, 1);
    return this.#change((nodes) =>
      isDrained(nodes, nodeId) ? nodes.filter((node) => !isByUser(node, nodeId)) : undefined,
    );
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

/** Whether a user has drained the node. */
export function isDrained(nodes: readonly DrainedNode[], nodeId: string): boolean {
  return nodes.some((node) => isByUser(node, nodeId));
}

/** Whether this incarnation is shutting down. */
export function isLeaving(nodes: readonly DrainedNode[], incarnation: string): boolean {
  return nodes.some((node) => node.incarnation === incarnation);
}

function isByUser(node: DrainedNode, nodeId: string): boolean {
  return node.nodeId === nodeId && node.incarnation === '';
}
