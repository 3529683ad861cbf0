import { describe, expect, it } from 'vitest';
import { VirtualClock } from '../../../../test/kit/virtual-clock.ts';
import type { StoreHealth } from '../../store/store-health.ts';
import { StoreClock } from './store-clock.ts';

const hour = 3_600_000;

/** A server whose clock follows real time, seen from a host whose wall clock may be set. */
class Server {
  readonly host: VirtualClock;
  readonly clock: StoreClock;
  readonly jumps: number[] = [];
  away = false;
  #offset: number;
  /** A wrong offset that is reported once instead of the true one. */
  wrong: number | undefined;

  constructor(hostAheadMs: number) {
    this.host = new VirtualClock();
    this.host.step(hostAheadMs);
    this.#offset = this.host.now() - hostAheadMs - this.host.monotonic();
    this.clock = new StoreClock(this.host, (byMs) => this.jumps.push(byMs));
  }

  get now(): number {
    return this.host.monotonic() + this.#offset;
  }

  /** Sets the server's own clock. */
  step(byMs: number): void {
    this.#offset += byMs;
  }

  readonly store = {
    health: (): Promise<StoreHealth> => {
      const clockOffsetMs = this.wrong ?? this.now - this.host.now();
      this.wrong = undefined;
      return Promise.resolve({
        state: this.away ? 'AWAY' : 'OK',
        message: '',
        freeBytes: undefined,
        clockOffsetMs,
        warnings: [],
      });
    },
  };

  measure(): Promise<StoreHealth> {
    return this.clock.measure(this.store);
  }
}

describe('StoreClock', () => {
  it('gives hosts whose clocks are two hours apart the same time', async () => {
    for (const aheadMs of [hour, -hour]) {
      const server = new Server(aheadMs);
      await server.measure();
      expect(server.clock.now()).toBe(server.now);
      expect(server.clock.hostOffsetMs).toBe(aheadMs);
      expect(server.jumps).toEqual([]);
      await server.host.advance(10_000);
      expect(server.clock.now()).toBe(server.now);
    }
  });

  it('does not change when the clock of this host is set, neither at once nor at the next measurement', async () => {
    const server = new Server(0);
    await server.measure();
    for (const byMs of [hour, -2 * hour, hour]) {
      server.host.step(byMs);
      expect(server.clock.now()).toBe(server.now);
      await server.host.advance(1_000);
      await server.measure();
      expect(server.clock.now()).toBe(server.now);
    }
    expect(server.jumps).toEqual([]);
  });

  it('ignores a jump that only one measurement shows', async () => {
    const server = new Server(0);
    await server.measure();
    server.wrong = hour;
    await server.measure();
    expect(server.clock.now()).toBe(server.now);
    expect(server.jumps).toEqual([]);
  });

  it('follows the store when its clock is set, and reports that', async () => {
    const server = new Server(hour);
    await server.measure();
    server.step(-hour);
    await server.measure();
    expect(server.clock.now()).toBe(server.now);
    expect(server.jumps).toEqual([-hour]);
    server.step(500);
    await server.measure();
    expect(server.clock.now()).toBe(server.now);
    expect(server.jumps).toEqual([-hour]);
  });

  it('continues while the store is away, and ignores its old offset afterwards', async () => {
    const server = new Server(hour);
    server.away = true;
    let known = false;
    void server.clock.known(server.store, () => false).then(() => (known = true));
    await server.host.advance(5_000);
    expect(known).toBe(false);
    server.away = false;
    await server.host.advance(500);
    expect(known).toBe(true);
    expect(server.clock.now()).toBe(server.now);
    server.away = true;
    server.wrong = 7 * hour;
    await server.measure();
    await server.host.advance(5_000);
    expect(server.clock.now()).toBe(server.now);
  });

  it("shows whole milliseconds of the host's clock when the store has no clock of its own", async () => {
    const server = new Server(0);
    await server.host.advance(0.7);
    server.step(0.4);
    await server.measure();
    expect(Number.isInteger(server.clock.now())).toBe(true);
  });
});
