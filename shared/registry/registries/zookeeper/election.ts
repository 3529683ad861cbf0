/**
 * The protocol of leader election.
 *
 * Every candidate has one node `n-<uuid>-<sequence>` in the election's folder: ephemeral, so that it goes with its
 * session, and sequential, so that ZooKeeper gives the order. The smallest sequence leads; every other candidate
 * watches only the one before it, so that one leaving wakes one, not all.
 *
 * States of a candidate: outside (no node known in this session) -> waiting (has a node, is not the first) -> leading.
 *
 * Ownership: the candidate owns its uuid and every node that carries it. ZooKeeper owns the order and the end of a
 * session. The session object owns the clock: `leading` is true only within two thirds of the session time after the
 * last answered probe was sent, hence before ZooKeeper can name another leader.
 *
 * Failures:
 * - The answer to the create is lost: the node may exist without our knowing, as long as our session, and could become
 *   the leader while no candidate acts for it. So every step begins with a list: nodes with our uuid and our session are adopted,
 *   the smallest one kept and others removed; those of an earlier session are removed.
 * - The connection ends or this process stalls: leading ends at once. The node is kept. With the connection back in the
 *   same session the candidate has its old place again, and leads again when that is the first.
 * - The session is lost: the place is lost too; the same step finds no node and takes a new place at the end.
 * - Somebody removes our node: its watch fires, the next step takes a new place.
 * - Reads may be stale (a server that lags behind): before it claims the lead, a candidate writes to its own node. Only
 *   the ensemble's majority can answer that, and the answer names the session that owns the node.
 * - close() during any of this: the loop goes on, now removing, until a list without our uuid was seen.
 *
 * Correctness must not depend on it: a leader can be paused between reading `leading` and acting. Its writes must be
 * checked where they are stored: the epoch in the store, the version of a document.
 */
import { randomUUID } from 'node:crypto';
import { Listeners } from '../../listeners.ts';
import { isCandidate } from '../../limits.ts';
import type { Election, ElectionNode, Subscription } from '../../registry.ts';
import type { Connection } from './connection.ts';
import { type QueueNode, queueOf } from './election-queue.ts';
import { withFolder } from './layout.ts';
import type { Resource, ResourceContext } from './resource.ts';
import { ReconcileLoop } from './reconcile-loop.ts';
import { codeOf, toRegistryError } from './zk-error.ts';

/** Maximum listed positions of a queue. */
const maxListedCandidates = 1_000;

/** A candidate in an election on ZooKeeper. */
export class ZooKeeperElection implements Election, Resource {
  readonly name: string;
  readonly candidateId: string;
  readonly #context: ResourceContext;
  readonly #folder: string;
  readonly #uuid = randomUUID();
  readonly #data: Buffer;
  readonly #loop: ReconcileLoop;
  readonly #listeners: Listeners<boolean>;
  readonly #gone = Promise.withResolvers<void>();
  #place: QueueNode | undefined;
  #session = 0n;
  #hasClaimed = false;
  #closing = false;

  constructor(context: ResourceContext, name: string, candidateId: string) {
    this.#context = context;
    this.name = name;
    this.candidateId = candidateId;
    this.#folder = context.layout.election(name);
    this.#data = Buffer.from(candidateId);
    this.#listeners = new Listeners(context.log);
    this.#loop = new ReconcileLoop({
      what: `election ${name}`,
      step: (connection) => this.#step(connection),
      clock: context.clock,
      log: context.log,
    });
  }

  get leading(): boolean {
    return this.#hasClaimed && this.#context.session.leased;
  }

  get sequence(): number | undefined {
    return this.#session === this.#context.session.sessionId ? this.#place?.sequence : undefined;
  }

  onChange(listener: (leading: boolean) => void): Subscription {
    const subscription = this.#listeners.add(listener);
    if (this.#hasClaimed) this.#listeners.call(listener, true);
    return subscription;
  }

  attach(connection: Connection | undefined): void {
    if (connection === undefined) {
      this.#set(false);
      if (this.#closing) this.#gone.resolve();
    }
    this.#loop.attach(connection);
  }

  claims(path: string): boolean {
    return path.startsWith(`${this.#folder}/n-${this.#uuid}-`);
  }

  async close(): Promise<void> {
    this.#closing = true;
    this.#set(false);
    if (!this.#context.session.connection?.open) return;
    this.#loop.poke();
    await this.#gone.promise;
  }

  async #step(connection: Connection): Promise<void> {
    const queue = await this.#list(connection);
    const own = await this.#ownNode(
      connection,
      queue.filter((node) => node.uuid === this.#uuid),
    );
    if (this.#closing) return this.#leave(connection, own);
    if (own === undefined) {
      this.#set(false);
      await withFolder(connection, this.#folder, () =>
        connection.create(`${this.#folder}/n-${this.#uuid}-`, this.#data, 'EPHEMERAL_SEQUENTIAL'),
      );
      return this.#loop.poke();
    }
    this.#place = own;
    this.#session = connection.sessionId;
    const before = queue.findLast((node) => node.sequence < own.sequence);
    if (before === undefined) await this.#claim(connection, own);
    else await this.#waitFor(connection, before);
  }

  async #list(connection: Connection): Promise<QueueNode[]> {
    return queueOf(await withFolder(connection, this.#folder, () => connection.children(this.#folder)));
  }

  /** Returns and watches this candidate's node in this session. Removes other nodes with its uuid. */
  async #ownNode(connection: Connection, candidates: readonly QueueNode[]): Promise<QueueNode | undefined> {
    let own: QueueNode | undefined;
    for (const node of candidates) {
      const path = `${this.#folder}/${node.name}`;
      const stat = await connection.exists(path, own === undefined ? this.#loop.poke : undefined);
      if (stat === null) continue;
      if (own === undefined && stat.owner === connection.sessionId) own = node;
      else {
        await removeNode(connection, path);
        if (stat.owner === connection.sessionId) this.#context.onOrphan(path);
      }
    }
    return own;
  }

  async #waitFor(connection: Connection, before: QueueNode): Promise<void> {
    this.#set(false);
    try {
      // `get` sets the watch only if the node exists, whereas `exists` would leave one behind.
      await connection.get(`${this.#folder}/${before.name}`, this.#loop.poke);
    } catch (error) {
      if (codeOf(error) !== 'NO_NODE') throw error;
      this.#loop.poke();
    }
  }

  async #claim(connection: Connection, own: QueueNode): Promise<void> {
    if (this.#hasClaimed) return;
    // Writing fires our own watch, so the next step reads the node again and then finds itself leading.
    const stat = await connection.set(`${this.#folder}/${own.name}`, this.#data, -1);
    if (stat.owner !== connection.sessionId) throw new Error(`node ${own.name} belongs to another session`);
    if (connection.open && !this.#closing) this.#set(true);
    this.#loop.poke();
  }

  async #leave(connection: Connection, own: QueueNode | undefined): Promise<void> {
    this.#set(false);
    if (own !== undefined) await removeNode(connection, `${this.#folder}/${own.name}`);
    this.#place = undefined;
    this.#loop.stop();
    this.#context.forget(this);
    this.#gone.resolve();
  }

  #set(leading: boolean): void {
    if (this.#hasClaimed === leading) return;
    this.#hasClaimed = leading;
    this.#listeners.emit(leading);
  }
}

/** The queue with the candidates' ids, as far as they can be read. */
export async function readQueue(context: ResourceContext, name: string): Promise<ElectionNode[]> {
  const folder = context.layout.election(name);
  try {
    const connection = context.session.require();
    const nodes = queueOf(await connection.children(folder)).slice(0, maxListedCandidates);
    const read = nodes.map(async ({ name: node, sequence }) => {
      const { data } = await connection.get(`${folder}/${node}`);
      const candidateId = data.toString();
      return [{ candidateId: isCandidate(candidateId) ? candidateId : '', sequence }];
    });
    const found = await Promise.all(read.map((one) => one.catch((error: unknown) => noneIfGone(error))));
    return found.flat();
  } catch (error) {
    if (codeOf(error) === 'NO_NODE') return [];
    throw toRegistryError(error);
  }
}

function noneIfGone(error: unknown): [] {
  if (codeOf(error) === 'NO_NODE') return [];
  throw error;
}

async function removeNode(connection: Connection, path: string): Promise<void> {
  await connection.remove(path).catch((error: unknown) => {
    if (codeOf(error) !== 'NO_NODE') throw error;
  });
}
