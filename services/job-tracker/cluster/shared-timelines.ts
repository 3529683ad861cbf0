import { z } from 'zod';
import { parseDocument } from '../../../shared/registry/document-json.ts';
import { type DocumentValue, isGood, type Registry, type RegistryDocument } from '../../../shared/registry/registry.ts';
import type { Timelines } from '../store/rewinds.ts';

const path = 'timelines';

/** The highest timeline of each origin. */
const schema = z.record(z.string().max(64), z.number().int().positive());
type Highest = z.infer<typeof schema>;

/**
 * Shares the promotions of the store's replicas through ZooKeeper, so that a tracker which has never reached the new
 * primary does not work on the former one.
 *
 * A tracker writes only the timeline to which it has connected itself, and keeps what it reads only in memory.
 */
export class SharedTimelines {
  readonly #registry: Registry;
  readonly #document: RegistryDocument;
  readonly #timelines: Timelines;
  #stored: DocumentValue | null | undefined;
  #highest: Highest = {};

  constructor(registry: Registry, timelines: Timelines) {
    this.#registry = registry;
    this.#document = registry.document(path);
    this.#timelines = timelines;
  }

  /** Follows the document, and resolves when the store knows its timelines. */
  follow(): Promise<void> {
    return new Promise((known) => {
      this.#document.watch((value) => {
        [this.#stored, this.#highest] = [value, decode(value)];
        learn(this.#timelines, this.#highest);
        known();
      });
    });
  }

  /** Writes this tracker's timeline if that is news. A write that fails or meets another is left to the next call. */
  share(): void {
    const reached = this.#timelines.reached();
    if (reached === undefined || reached.number <= (this.#highest[reached.origin] ?? 1)) return;
    if (this.#stored === undefined || !isGood(this.#registry.state)) return;
    const text = JSON.stringify({ ...this.#highest, [reached.origin]: reached.number });
    this.#document.write(Buffer.from(text), this.#stored?.version ?? 'create').catch(() => undefined);
  }
}

/** Reads the document once, for a command. */
export async function loadSharedTimelines(registry: Registry, timelines: Timelines): Promise<void> {
  learn(timelines, decode(await registry.document(path).read()));
}

function learn(timelines: Timelines, highest: Highest): void {
  for (const [origin, number] of Object.entries(highest)) timelines.learn({ origin, number });
}

/** An invalid document names no timeline. */
function decode(value: DocumentValue | null): Highest {
  return (value && parseDocument(value.data, schema)) ?? {};
}
