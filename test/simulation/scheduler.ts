import { nextTick } from 'node:process';
import type { Random } from './random.ts';
import { TraceHash } from './trace-hash.ts';

/** An event in the future. It does not happen if it is cancelled or its process is dead by then. */
interface Event {
  at: number;
  /** Order among events of the same moment. */
  tie: number;
  order: number;
  what: string;
  process: Process | undefined;
  run: (() => void) | undefined;
}

/** A process of the simulated system. It can be paused and killed. */
export class Process {
  readonly name: string;
  /** Name of its machine or node, the same after restarts. */
  readonly host: string;
  alive = true;
  paused = false;
  readonly held: Event[] = [];

  constructor(name: string, host: string) {
    this.name = name;
    this.host = host;
  }
}

/** Delays events so that none overtakes an earlier one. */
export class Queue {
  readonly #scheduler: Scheduler;
  #lastAt = 0;

  constructor(scheduler: Scheduler) {
    this.#scheduler = scheduler;
  }

  /** Runs an event after a delay, but after all earlier ones. */
  after(delayMs: number, what: string, run: () => void, process?: Process): Scheduled {
    this.#lastAt = Math.max(this.#lastAt + 0.001, this.#scheduler.now + delayMs);
    return this.#scheduler.at(this.#lastAt, what, run, process);
  }

  /** Lets the next events ignore the earlier ones. */
  forget(): void {
    this.#lastAt = 0;
  }
}

/** A handle on an event. */
export interface Scheduled {
  cancel(): void;
}

/**
 * The event loop of the simulation. It owns virtual time and runs one event after the other, each with all promises
 * that it settles. The seed chooses the order of events of the same moment.
 */
export class Scheduler {
  /** Milliseconds since the beginning. */
  now = 0;
  executed = 0;
  readonly random: Random;
  readonly trace = new TraceHash();
  /** Called with each event before it runs. */
  onEvent: ((what: string) => void) | undefined;
  /** Called with each error that an event has thrown. */
  onThrown: (error: unknown, what: string) => void = (error) => {
    throw error;
  };
  /** Source of `Math.random` while events run, so that the jitter of back-offs also follows from the seed. */
  readonly #jitter: Random;
  readonly #heap: Event[] = [];
  #order = 0;
  #ended = false;

  constructor(random: Random, jitter: Random) {
    this.random = random;
    this.#jitter = jitter;
  }

  /** Runs an event after a delay, within a process if one is given. */
  after(delayMs: number, what: string, run: () => void, process?: Process): Scheduled {
    return this.at(this.now + Math.max(delayMs, 0), what, run, process);
  }

  at(time: number, what: string, run: () => void, process?: Process): Scheduled {
    const event: Event = {
      at: Math.max(time, this.now),
      tie: this.random.next(),
      order: this.#order++,
      what,
      process,
      run,
    };
    this.#push(event);
    return { cancel: () => void (event.run = undefined) };
  }

  /** Kills a process, so that none of its events happens any more. */
  kill(process: Process): void {
    process.alive = false;
    process.held.length = 0;
  }

  pause(process: Process): void {
    process.paused = true;
  }

  /** Runs all events that a paused process has missed, in order. */
  resume(process: Process): void {
    process.paused = false;
    for (const event of process.held.splice(0))
      this.#push(Object.assign(event, { at: this.now, tie: -1, order: this.#order++ }));
  }

  /** Ends the loop after the current event. */
  end(): void {
    this.#ended = true;
  }

  /** Runs all events until this time. */
  async runUntil(time: number): Promise<void> {
    const { random } = Math;
    Math.random = this.#jitter.next;
    try {
      await this.#runEvents(time);
    } finally {
      Math.random = random;
    }
  }

  async #runEvents(time: number): Promise<void> {
    for (;;) {
      const next = this.#heap[0];
      if (this.#ended || next === undefined || next.at > time) break;
      this.#pop();
      if (next.run === undefined || next.process?.alive === false) continue;
      if (next.process?.paused === true) {
        next.process.held.push(next);
        continue;
      }
      this.now = next.at;
      await this.#execute(next);
    }
    if (!this.#ended) this.now = Math.max(this.now, time);
  }

  async #execute({ what, process, run }: Event): Promise<void> {
    this.executed++;
    const named = `${this.now.toFixed(3)} ${process?.name ?? '-'} ${what}`;
    this.trace.add(named);
    this.onEvent?.(named);
    try {
      run?.();
    } catch (error) {
      this.onThrown(error, what);
    }
    // A tick comes when no promise is left to settle, so all immediate effects of the event have happened by then.
    await new Promise<void>((resolve) => nextTick(resolve));
  }

  #push(event: Event): void {
    const heap = this.#heap;
    let at = heap.length;
    heap.push(event);
    while (at > 0) {
      const parent = (at - 1) >> 1;
      if (!isBefore(event, heap[parent] as Event)) break;
      heap[at] = heap[parent] as Event;
      at = parent;
    }
    heap[at] = event;
  }

  #pop(): void {
    const heap = this.#heap;
    const last = heap.pop();
    if (last === undefined || heap.length === 0) return;
    let at = 0;
    for (;;) {
      let child = at * 2 + 1;
      if (child >= heap.length) break;
      if (child + 1 < heap.length && isBefore(heap[child + 1] as Event, heap[child] as Event)) child++;
      if (!isBefore(heap[child] as Event, last)) break;
      heap[at] = heap[child] as Event;
      at = child;
    }
    heap[at] = last;
  }
}

function isBefore(a: Event, b: Event): boolean {
  return (a.at - b.at || a.tie - b.tie || a.order - b.order) < 0;
}
