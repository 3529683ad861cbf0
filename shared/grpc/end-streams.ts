import type { Server, ServerDuplexStream, UntypedHandleCall } from '@grpc/grpc-js';
import { callerOf } from '../access/caller.ts';
import { requireGroup } from '../access/group-guard.ts';
import { hideInspected } from '../access/hide-inspected.ts';
import type { Message } from '../access/rpc-row.ts';
import { payloadRoles } from '../access/rpc-table.ts';
import { LtsError, toLtsError } from '../errors/lts-error.ts';
import { isId } from '../ids.ts';
import { groupForm } from '../job/job-names.ts';
import type { Logger } from '../log/logger.ts';
import type { Clock, Timer } from '../time/clock.ts';
import { every } from '../time/every.ts';
import { methodNamed, requireReadable, typesOf } from './contract.ts';
import type { AwaitedRun__Output } from './generated/lts/v1/AwaitedRun.ts';
import type { Instance } from './generated/lts/v1/Instance.ts';
import type { WatchEndsRequest__Output } from './generated/lts/v1/WatchEndsRequest.ts';
import { failStream, type Handlers } from './handlers.ts';
import { endsHeartbeatMs, maxRunsPerFrame } from './options.ts';
import { StreamWriter } from './stream-writer.ts';
import { type RunSource, watchRun } from './watch-run.ts';

type Call = ServerDuplexStream<WatchEndsRequest__Output, Buffer>;

const name = 'AdminService/WatchEnds';
const maxRuns = 100_000;
const maxUnreadBytes = 16 * 1024 * 1024;
/** A frame ends before the answer that would exceed this. A slow link must drain 16 frames within the stall time. */
const frameBytes = 64 * 1024;

/** Serves WatchEnds, for tracker and gateway. */
export class EndStreams {
  readonly #open = new Set<EndStream>();
  readonly #start: (call: Call) => void;
  #isLeaving = false;

  constructor(runs: RunSource, clock: Clock, log: Logger) {
    this.#start = (call): void => {
      const stream: EndStream = new EndStream(call, { runs, clock, log, onClose: () => this.#open.delete(stream) });
      this.#open.add(stream);
      if (this.#isLeaving) this.endAll();
    };
  }

  addTo(server: Pick<Server, 'addService'>, handlers: Handlers): void {
    const method = { ...methodNamed(name), responseSerialize: (bytes: Buffer): Buffer => bytes };
    server.addService({ WatchEnds: method }, { WatchEnds: handlers.duplex(this.#start) as UntypedHandleCall });
  }

  /** Ends the open streams and all later ones, which would hold up the shutdown. */
  endAll(): void {
    this.#isLeaving = true;
    for (const stream of this.#open) stream.fail(new LtsError('DRAINING', 'this node is leaving; wait at another one'));
  }
}

interface StreamDeps {
  runs: RunSource;
  clock: Clock;
  log: Logger;
  onClose: () => void;
}

/** One stream. Each answer is encoded as a response of its own: that gives its size, and joined ones are one response. */
class EndStream {
  readonly #call: Call;
  readonly #deps: StreamDeps;
  readonly #runs: RunSource;
  readonly #writer: StreamWriter<Buffer>;
  readonly #heartbeat: Timer;
  readonly #method = methodNamed(name);
  readonly #waits = new Map<string, Timer>();
  readonly #unread: Buffer[] = [];
  #unreadBytes = 0;
  #state: 'open' | 'half-closed' | 'closed' = 'open';

  constructor(call: Call, deps: StreamDeps) {
    [this.#call, this.#deps] = [call, deps];
    // One lookup at a time, so that a stream with many ids cannot flood the store.
    let last: Promise<unknown> = Promise.resolve();
    const find = (id: string): Promise<Instance> => {
      const found = last.then(() => (this.#waits.has(id) ? deps.runs.find(id) : {}));
      last = found.catch(() => undefined);
      return found;
    };
    this.#runs = { ...deps.runs, find };
    this.#writer = new StreamWriter<Buffer>(call, { onStall: (error) => this.fail(error), clock: deps.clock });
    this.#writer.onDrain(() => this.#flush());
    this.#heartbeat = every(deps.clock, endsHeartbeatMs, () => this.#queue(Buffer.alloc(0)));
    call.on('data', (frame: WatchEndsRequest__Output) => this.#take(frame));
    call.on('end', () => {
      if (this.#state === 'open') this.#state = 'half-closed';
      this.#flush();
    });
    for (const event of ['cancelled', 'error', 'close']) call.on(event, () => this.#close());
    // The caller may have left while its token was checked.
    if (call.cancelled) deps.clock.soon(() => this.#close());
  }

  fail(error: LtsError): void {
    if (this.#state !== 'closed') failStream(this.#call as never, error, this.#deps.log);
  }

  #take(frame: WatchEndsRequest__Output): void {
    if (this.#state === 'closed') return;
    try {
      requireReadable(frame);
    } catch (error) {
      return this.fail(toLtsError(error));
    }
    const { runs, dropped_ids: dropped } = frame;
    if (!Array.isArray(runs) || runs.length > maxRunsPerFrame)
      return this.fail(new LtsError('BAD_FRAME', `send a WatchEndsRequest with at most ${maxRunsPerFrame} runs`));
    for (const id of dropped) {
      this.#waits.get(id)?.cancel();
      this.#waits.delete(id);
    }
    for (const run of runs) {
      if (this.#waits.has(run.instance_id)) continue;
      try {
        this.#add(run);
      } catch (error) {
        this.#answer(run, toLtsError(error));
      }
    }
    if (this.#unreadBytes > maxUnreadBytes) this.#call.pause();
  }

  #add(run: AwaitedRun__Output): void {
    if (!isId(run.instance_id) || (run.node_group !== '' && !groupForm.test(run.node_group)))
      throw new LtsError('INVALID_ARGUMENT', 'give the UUIDv7 that submit gave, and the node_group of the job');
    if (run.node_group !== '') requireGroup(this.#call, run.node_group);
    if (this.#waits.size >= maxRuns)
      throw new LtsError('TOO_MANY_CALLS', `the stream waits for ${maxRuns} runs; add this one later`);
    const done = (end: Instance | LtsError): void => this.#answer(run, end);
    const wait =
      run.node_group === '' ? watchRun(this.#runs, this.#call, run.instance_id, done) : this.#runs.watch(run, done);
    this.#waits.set(run.instance_id, wait);
  }

  #answer({ instance_id: id, node_group: group }: AwaitedRun__Output, end: Instance | LtsError): void {
    this.#waits.delete(id);
    const { responseSerialize: encode, responseDeserialize: decode } = this.#method;
    const refuse = (reason: string, message: string): void =>
      this.#queue(encode({ refusals: [{ instance_id: id.slice(0, 64), reason, message }] }));
    if (end instanceof LtsError) return refuse(end.reason, end.message);
    if (this.#unreadBytes > maxUnreadBytes)
      return refuse('TOO_MANY_CALLS', 'read the answers, then add this run again');
    const bytes = encode({ instances: [end] });
    const mayInspect =
      callerOf(this.#call)
        ?.rights.groupsOf(payloadRoles)
        .has(group || (end.job?.node_group ?? '')) ?? true;
    this.#queue(
      mayInspect ? bytes : encode(hideInspected(typesOf(name).response, decode(bytes) as Message, () => false)),
    );
  }

  #queue(bytes: Buffer): void {
    this.#unreadBytes += bytes.length;
    if (this.#unread.push(bytes) === 1) this.#deps.clock.soon(() => this.#flush());
  }

  #flush(): void {
    while (this.#writer.ready && this.#unread.length > 0) {
      let size = 0;
      const over = this.#unread.findIndex(({ length }, i) => (size += length) > frameBytes && i > 0);
      const frame = Buffer.concat(this.#unread.splice(0, over < 0 ? Infinity : over));
      this.#unreadBytes -= frame.length;
      this.#writer.write(frame);
    }
    if (this.#unread.length > 0) return;
    if (this.#state === 'open') this.#call.resume();
    else if (this.#state === 'half-closed' && this.#waits.size === 0) {
      this.#close();
      this.#call.end();
    }
  }

  #close(): void {
    this.#state = 'closed';
    this.#heartbeat.cancel();
    this.#writer.close();
    for (const wait of this.#waits.values()) wait.cancel();
    this.#waits.clear();
    this.#unread.length = 0;
    this.#deps.onClose();
  }
}
