/*
 * Paces the parts of a batch with `max_parallel`, which the JobTracker enforces. The worker gives them in turns, each as
 * large as the room that the JobTracker reports.
 */
import { maxParallelParts } from '../../../shared/workflow/batches.ts';
import type { NamedPart } from '../run/runner.ts';
import { isElsewhere, isGivenAsJob } from './job-part.ts';

type Parts = Iterable<NamedPart> | AsyncIterable<NamedPart>;

export interface PartWindowDeps {
  /** Group of the run. */
  nodeGroup: string;
  /** Resolves with the number of further parts that may begin, as soon as there is room for one. */
  waitForRoom: (maxParallel: number) => Promise<number>;
}

export class PartWindow {
  /** 0 means no limit. */
  maxParallel: number;
  readonly #deps: PartWindowDeps;

  constructor(maxParallel: number, deps: PartWindowDeps) {
    this.maxParallel = maxParallel;
    this.#deps = deps;
  }

  /** Divides the parts into turns. The caller stores all parts of a turn before it asks for the next. */
  async *turnsOf(parts: Parts): AsyncIterable<AsyncIterable<NamedPart>> {
    const source = new Source(parts);
    try {
      await source.advance();
      while (!source.isDone) {
        const room = this.maxParallel > 0 ? await this.#deps.waitForRoom(this.maxParallel) : Infinity;
        yield this.#turn(source, room);
      }
    } finally {
      await source.close();
    }
  }

  async *#turn(source: Source, room: number): AsyncIterable<NamedPart> {
    for (let given = 0; given < room && !source.isDone; given++) {
      const { part } = source;
      // The proxy of each part in another group polls, so their number always has a limit.
      if (this.maxParallel === 0 && isGivenAsJob(part) && isElsewhere(part, this.#deps.nodeGroup)) {
        this.maxParallel = maxParallelParts;
        return;
      }
      yield part;
      await source.advance();
    }
  }
}

/** The parts of the runner, read one ahead. */
class Source {
  readonly #iterator: Iterator<NamedPart> | AsyncIterator<NamedPart>;
  isDone = false;
  part: NamedPart = { name: '' };

  constructor(parts: Parts) {
    this.#iterator = Symbol.asyncIterator in parts ? parts[Symbol.asyncIterator]() : parts[Symbol.iterator]();
  }

  async advance(): Promise<void> {
    const next = await this.#iterator.next();
    this.isDone = next.done === true;
    // A list of promises works with `for await` too.
    this.part = await Promise.resolve(next.value as NamedPart);
  }

  /** Lets a generator release its cursor or file. */
  async close(): Promise<void> {
    if (!this.isDone) await this.#iterator.return?.();
  }
}
