import type { Writable } from 'node:stream';
import { type ClientDuplexStream, Metadata, type ServerDuplexStream } from '@grpc/grpc-js';
import { callerOf } from '../../../shared/access/caller.ts';
import { requireGroup } from '../../../shared/access/group-guard.ts';
import { LtsError } from '../../../shared/errors/lts-error.ts';
import { quoted } from '../../../shared/errors/quoted.ts';
import { openForwardingClient } from '../../../shared/grpc/channel.ts';
import { methodNamed, requireReadable } from '../../../shared/grpc/contract.ts';
import type { WorkRequest__Output } from '../../../shared/grpc/generated/lts/v1/WorkRequest.ts';
import type { WorkResponse__Output } from '../../../shared/grpc/generated/lts/v1/WorkResponse.ts';
import { failStream, onEnd } from '../../../shared/grpc/handlers.ts';
import { helloTimeoutMs, relayKey } from '../../../shared/grpc/options.ts';
import { groupForm } from '../../../shared/job/job-names.ts';
import type { Logger } from '../../../shared/log/logger.ts';
import type { Subscription } from '../../../shared/registry/registry.ts';
import type { Clock } from '../../../shared/time/clock.ts';
import { noTrackerKnown } from '../discover/call-owner.ts';
import { isTransient, OwnerSearch, toCallError } from '../discover/owner-search.ts';
import type { Router } from '../discover/router.ts';

/*
 * Relays the stream of one worker to the owner of its group.
 *
 * States: waiting for Hello → searching (Hello goes to one tracker after the other, and the worker is not read) → joined
 * (frames pass as bytes, and a side is read only while the other one reads) → ended. The response header goes out
 * first, so that the worker can tell a gateway that searches from a frozen one.
 *
 * A joined stream never changes its tracker. If either side is lost, or the group moves, both sides end, and worker and
 * tracker recover as after any lost stream. So the relay acknowledges nothing, and has nothing to lose.
 *
 * The tracker gets the worker's token and never the gateway's. The worker gets no address of a tracker to follow.
 */

export interface RelayDeps {
  router: Router;
  /** Folder with the certificates. Undefined means plain text. */
  access: string | undefined;
  /** Access of the replica in which this gateway runs. It serves for all workers. */
  replicaAccess?: string | undefined;
  clock: Clock;
  log: Logger;
}

export type WorkerCall = ServerDuplexStream<Buffer, Buffer>;
type TrackerCall = ClientDuplexStream<Buffer, Buffer>;

export const sameBytes = (bytes: Buffer): Buffer => bytes;

/** Shorter than a worker's wait for Welcome, so that it learns the reason. */
const searchTimeoutMs = 8_000;
const work = methodNamed('WorkerService/Work');
/** A Drain without the next owner. Every Drain begins with the same byte, the tag of its field. */
const emptyDrain = work.responseSerialize({ drain: {} });

export class WorkRelay {
  readonly #worker: WorkerCall;
  readonly #deps: RelayDeps;
  #tracker: TrackerCall | undefined;
  #routes: Subscription | undefined;

  constructor(worker: WorkerCall, deps: RelayDeps) {
    this.#worker = worker;
    this.#deps = deps;
    worker.sendMetadata(Metadata.fromHttp2Headers({ [relayKey]: '1' }));
    const helloTimer = deps.clock.after(helloTimeoutMs, () =>
      this.#fail(new LtsError('BAD_FRAME', `no hello came within ${helloTimeoutMs} ms`)),
    );
    worker.once('data', (frame: Buffer) => {
      worker.pause();
      helloTimer.cancel();
      this.#search(frame).catch((error: unknown) => this.#fail(error));
    });
    worker.once('end', () => {
      if (!worker.readableDidRead) worker.end();
    });
    onEnd(worker, () => {
      helloTimer.cancel();
      this.#routes?.close();
      worker.unpipe();
      this.#tracker?.cancel();
    });
  }

  async #search(frame: Buffer): Promise<void> {
    const first = work.requestDeserialize(frame) as WorkRequest__Output;
    requireReadable(first);
    const { hello } = first;
    if (!hello) throw new LtsError('BAD_FRAME', 'the first frame has to be hello');
    const group = hello.node_group;
    if (!groupForm.test(group))
      throw new LtsError('BAD_FRAME', `hello.node_group is ${quoted(group)}; use 1 to 64 of A-Z a-z 0-9 . _ : -`);
    requireGroup(this.#worker, group);
    const search = new OwnerSearch(this.#deps.router, this.#deps.clock, searchTimeoutMs);
    while (this.#worker.writable) {
      const address = search.pick(group);
      if (address === undefined) throw noTrackerKnown();
      const refusal = await this.#greet(address, group, frame, search.tryTimeoutMs);
      if (refusal === undefined || !this.#worker.writable) return;
      if (!isTransient(refusal.reason)) throw refusal;
      let progress = false;
      if (refusal.reason === 'NOT_OWNER') progress = search.follow(group, address, refusal.owner ?? '');
      else search.failed(address, refusal.reason);
      if (!(await search.next(progress))) throw refusal;
    }
  }

  /** Sends Hello, and joins the streams at the first answer. Resolves with the error if none comes. */
  #greet(address: string, group: string, hello: Buffer, timeoutMs: number): Promise<LtsError | undefined> {
    const tracker = (this.#tracker = this.#open(address));
    return new Promise((resolve) => {
      const join = (welcome: Buffer): void => {
        timer.cancel();
        resolve(undefined);
        if (this.#worker.writable) this.#join(tracker, address, group, welcome);
      };
      const refuse = (error: LtsError): void => {
        timer.cancel();
        tracker.off('data', join).cancel();
        resolve(error);
      };
      const timer = this.#deps.clock.after(timeoutMs, () =>
        refuse(new LtsError('DEADLINE_PASSED', `the JobTracker ${address} did not answer the gateway in time`)),
      );
      tracker.on('error', (error) => refuse(toCallError(error, address)));
      // Reading begins at once, because grpc-js buffers without a bound before the first read.
      tracker.once('data', join).write(hello);
    });
  }

  /** Opens a connection of its own. A worker that came in plain text goes on in plain text, which the tracker may refuse. */
  #open(address: string): TrackerCall {
    const client = openForwardingClient(
      address,
      this.#deps.replicaAccess ?? (callerOf(this.#worker) && this.#deps.access),
    );
    const metadata = new Metadata();
    for (const token of this.#worker.metadata.get('authorization')) metadata.add('authorization', token);
    return client.makeBidiStreamRequest(work.path, sameBytes, sameBytes, metadata).once('status', () => client.close());
  }

  #join(tracker: TrackerCall, address: string, group: string, welcome: Buffer): void {
    const worker = this.#worker;
    const pass = (frame: Buffer): void => {
      if (!worker.writable) return;
      const isDrain = frame[0] === emptyDrain[0];
      if (!worker.write(isDrain ? emptyDrain : frame)) tracker.pause();
      if (isDrain) this.#recordNextOwner(group, frame);
    };
    worker.on('drain', () => tracker.resume());
    tracker.on('data', pass);
    tracker.on('error', (error) => this.#fail(toCallError(error, address)));
    tracker.on('end', () => worker.end());
    worker.pipe(tracker as Writable);
    this.#endAtMove(address, group);
    pass(welcome);
  }

  #recordNextOwner(group: string, frame: Buffer): void {
    try {
      const { drain } = work.responseDeserialize(frame) as WorkResponse__Output;
      this.#deps.router.recordOwner(group, drain?.owner ?? '');
    } catch (error) {
      this.#fail(error);
    }
  }

  /** A frozen owner does not end its streams. Only a change counts, since the map may be older than the Welcome. */
  #endAtMove(address: string, group: string): void {
    const { router } = this.#deps;
    let known = router.ownerOf(group);
    this.#routes = router.onChange(() => {
      const owner = router.ownerOf(group) ?? known;
      if (owner !== known && owner !== address)
        this.#fail(new LtsError('NOT_OWNER', `group ${group} has moved; connect to the gateway again`));
      known = owner;
    });
  }

  #fail(error: unknown): void {
    const withoutOwner = error instanceof LtsError && error.owner ? new LtsError(error.reason, error.message) : error;
    if (this.#worker.writable) failStream(this.#worker as never, withoutOwner, this.#deps.log);
  }
}
