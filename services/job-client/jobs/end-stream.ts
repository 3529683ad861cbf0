import type { ClientDuplexStream } from '@grpc/grpc-js';
import type { Instance__Output } from '../../../shared/grpc/generated/lts/v1/Instance.ts';
import type { WatchEndsRequest } from '../../../shared/grpc/generated/lts/v1/WatchEndsRequest.ts';
import type { WatchEndsResponse__Output } from '../../../shared/grpc/generated/lts/v1/WatchEndsResponse.ts';
import { endsHeartbeatMs, maxRunsPerFrame } from '../../../shared/grpc/options.ts';
import type { Clock, Timer } from '../../../shared/time/clock.ts';
import { every } from '../../../shared/time/every.ts';

export type EndCall = ClientDuplexStream<WatchEndsRequest, WatchEndsResponse__Output>;

/** Gets the ended run, or undefined if the stream does not wait for it any more. */
type Done = (instance: Instance__Output | undefined) => void;

/** Time without waits after which the call is ended. An open one keeps the process alive. */
const idleMs = 2_000;
/** Time until the next call after one has broken. */
const pauseMs = 1_000;
/** Heartbeat periods without a frame after which a call counts as broken. A proxy answers pings for a dead node too. */
const maxSilentPeriods = 3;

/** Waits for the ends of runs at one address, over one call that stays open while it is in use. */
export class EndStream {
  readonly #start: () => EndCall;
  readonly #clock: Clock;
  readonly #waits = new Map<string, { group: string; callers: Set<Done> }>();
  /** Ids that the node has not been told of yet, as added or dropped. */
  readonly #changed = new Set<string>();
  #call: EndCall | undefined;
  #idle: Timer | undefined;
  #watchdog: Timer | undefined;
  #pausedUntil = 0;

  constructor(start: () => EndCall, clock: Clock) {
    [this.#start, this.#clock] = [start, clock];
  }

  /** Returns undefined if the stream cannot take the run now. */
  watch(id: string, group: string, done: Done): Timer | undefined {
    const wait = this.#waits.get(id) ?? { group, callers: new Set() };
    if (wait.group !== group || this.#clock.monotonic() < this.#pausedUntil) return undefined;
    if (wait.callers.size === 0) this.#change(id);
    this.#waits.set(id, wait);
    wait.callers.add(done);
    return {
      cancel: (): void => {
        if (!wait.callers.delete(done) || wait.callers.size > 0 || this.#waits.get(id) !== wait) return;
        this.#waits.delete(id);
        this.#change(id);
      },
    };
  }

  /** Gives up the waits of these groups. */
  release(matches: (group: string) => boolean): void {
    for (const [id, { group }] of this.#waits) {
      if (!matches(group)) continue;
      this.#settle(id, undefined);
      this.#change(id);
    }
  }

  close(): void {
    this.#end(Infinity);
  }

  #change(id: string): void {
    if (this.#changed.size === 0) this.#clock.soon(() => this.#send());
    this.#changed.add(id);
  }

  #send(): void {
    const ids = [...this.#changed];
    this.#changed.clear();
    if (this.#waits.size > 0) this.#call ??= this.#open();
    while (ids.length > 0) {
      const frame: Required<WatchEndsRequest> = { runs: [], dropped_ids: [] };
      for (const id of ids.splice(0, maxRunsPerFrame)) {
        const wait = this.#waits.get(id);
        if (wait === undefined) frame.dropped_ids.push(id);
        else frame.runs.push({ instance_id: id, node_group: wait.group });
      }
      this.#call?.write(frame);
    }
    this.#endWhenIdle();
  }

  #open(): EndCall {
    const call = this.#start();
    let silentPeriods = 0;
    this.#watchdog = every(this.#clock, endsHeartbeatMs, () => {
      if (++silentPeriods >= maxSilentPeriods) this.#end(pauseMs);
    });
    call.on('data', ({ instances, refusals }: WatchEndsResponse__Output) => {
      silentPeriods = 0;
      for (const instance of instances) this.#settle(instance.instance_id, instance);
      for (const { instance_id: id } of refusals) this.#settle(id, undefined);
      this.#endWhenIdle();
    });
    const onOver = (): void => {
      if (this.#call === call) this.#end(pauseMs);
    };
    return call.on('error', onOver).on('end', onOver);
  }

  #settle(id: string, instance: Instance__Output | undefined): void {
    const { group, callers = [] } = this.#waits.get(id) ?? {};
    this.#waits.delete(id);
    // A late answer may be for a dropped wait that had named another group. Each caller may change its copy.
    for (const done of callers) done(instance?.job?.node_group === group ? instance && { ...instance } : undefined);
  }

  #endWhenIdle(): void {
    if (this.#waits.size > 0 || this.#call === undefined) return;
    this.#idle?.cancel();
    this.#idle = this.#clock.after(idleMs, () => this.#waits.size > 0 || this.#end(0), { unref: true });
  }

  #end(forMs: number): void {
    const call = this.#call;
    [this.#call, this.#pausedUntil] = [undefined, this.#clock.monotonic() + forMs];
    this.#idle?.cancel();
    this.#watchdog?.cancel();
    call?.cancel();
    for (const id of this.#waits.keys()) this.#settle(id, undefined);
  }
}
