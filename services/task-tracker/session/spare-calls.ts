import type { Metadata } from '@grpc/grpc-js';
import { relayKey } from '../../../shared/grpc/options.ts';
import type { Clock, Timer } from '../../../shared/time/clock.ts';
import { every } from '../../../shared/time/every.ts';
import type { WorkCall } from './work-call.ts';

/** Interval between spare calls, in milliseconds. */
const spareIntervalMs = 1_000;

/**
 * Finds a live gateway behind a load balancer. A frozen gateway stays in rotation, because its kernel accepts connections.
 *
 * A gateway answers each call with a header, before it searches for the owner. Until a header comes, one more call is
 * opened every second. The earlier ones stay open, so a slow gateway loses only to a faster one. Spare calls carry no
 * Hello, so they cost the tracker nothing and cannot replace a session.
 */
export class SpareCalls {
  readonly #calls = new Set<WorkCall>();
  readonly #timer: Timer;

  /** @param replaceFirst takes over the spare call that is answered before `first` */
  constructor(first: WorkCall, open: () => WorkCall, clock: Clock, replaceFirst: (call: WorkCall) => void) {
    first.stream.once('metadata', () => this.close());
    first.stream.once('data', () => this.close());
    this.#timer = every(clock, spareIntervalMs, () => {
      try {
        this.#add(open(), replaceFirst);
      } catch {
        // The next session reports the error if it lasts.
      }
    });
  }

  /** Closes the spare calls, and opens no more. */
  close(): void {
    this.#timer.cancel();
    for (const call of this.#calls) call.close();
    this.#calls.clear();
  }

  #add(call: WorkCall, replaceFirst: (call: WorkCall) => void): void {
    this.#calls.add(call);
    call.stream.on('error', () => undefined);
    call.stream.once('metadata', (headers: Metadata) => {
      // The error page of a proxy has headers too.
      if (headers.get(relayKey).length === 0 || !this.#calls.delete(call)) return;
      this.close();
      replaceFirst(call);
    });
  }
}
