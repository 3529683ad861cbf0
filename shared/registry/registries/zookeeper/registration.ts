import { LtsError } from '../../../errors/lts-error.ts';
import { oneTimeEvent } from '../../../one-time-event.ts';
import { encodeMember } from '../../member-codec.ts';
import type { Member, Registration } from '../../registry.ts';
import type { Connection } from './connection.ts';
import { withFolder, parentOf } from './layout.ts';
import type { Resource, ResourceContext } from './resource.ts';
import { ReconcileLoop } from './reconcile-loop.ts';
import { codeOf } from './zk-error.ts';

/**
 * Keeps one ephemeral node of this process in place. Its name has the incarnation in it, so after an answer that never
 * came the node is simply read again. A reconnect within the session changes nothing; a node of an earlier session is
 * replaced in one transaction, so that no other member ever sees it gone; one that somebody removed comes back.
 */
export class ZooKeeperRegistration implements Registration, Resource {
  readonly member: Member;
  readonly loop: ReconcileLoop;
  readonly #context: ResourceContext;
  readonly #path: string;
  readonly #data: Buffer;
  readonly #ready = oneTimeEvent();
  readonly #gone = Promise.withResolvers<void>();
  #session = 0n;
  #closing = false;

  constructor(context: ResourceContext, member: Member) {
    this.#context = context;
    this.member = member;
    this.#path = context.layout.member(member);
    this.#data = encodeMember(member);
    this.loop = new ReconcileLoop({
      what: `registration ${this.#path}`,
      step: (connection) => this.#step(connection),
      clock: context.clock,
      log: context.log,
    });
  }

  get registered(): boolean {
    return this.#session !== 0n && this.#session === this.#context.session.sessionId;
  }

  ready(): Promise<void> {
    return this.#ready.promise;
  }

  attach(connection: Connection | undefined): void {
    if (connection === undefined && this.#closing) this.#gone.resolve();
    this.loop.attach(connection);
  }

  claims(path: string): boolean {
    return path === this.#path;
  }

  async close(): Promise<void> {
    this.#closing = true;
    this.#ready.reject(new LtsError('CANCELLED', `registration of ${this.member.nodeId} was closed`));
    if (!this.#context.session.connection?.open) return;
    this.loop.poke();
    await this.#gone.promise;
  }

  async #step(connection: Connection): Promise<void> {
    if (this.#closing) return this.#leave(connection);
    const stat = await connection.exists(this.#path, this.loop.poke);
    if (stat === null) {
      await withFolder(connection, parentOf(this.#path), () =>
        connection.create(this.#path, this.#data, 'EPHEMERAL'),
      ).catch(ignoreExisting);
      return this.loop.poke();
    }
    if (stat.owner !== connection.sessionId) {
      await connection.replaceEphemeral(this.#path, this.#data);
      return this.loop.poke();
    }
    this.#session = connection.sessionId;
    this.#ready.resolve();
  }

  async #leave(connection: Connection): Promise<void> {
    this.#session = 0n;
    await connection.remove(this.#path).catch((error: unknown) => {
      if (codeOf(error) !== 'NO_NODE') throw error;
    });
    this.loop.stop();
    this.#context.forget(this);
    this.#gone.resolve();
  }
}

function ignoreExisting(error: unknown): void {
  if (codeOf(error) !== 'NODE_EXISTS') throw error;
}
