/**
 * Tells that the store is away. Nothing can be stored then, so each tracker that is cut off may speak, from the channels
 * and rules in its memory. A document in the registry names the one that does, and holds what it has told. Another
 * tracker takes over when that one has ended. Without the registry, all speak, and each ends what it began.
 */
import { toLtsError } from '../../../../shared/errors/lts-error.ts';
import type { Registry, RegistryDocument } from '../../../../shared/registry/registry.ts';
import type { Clock } from '../../../../shared/time/clock.ts';
import type { ShownProblem } from '../problems/overview.ts';
import { isAlarming } from './due-items.ts';
import type { Route } from './routing.ts';
import { type Channel, type ChannelState, type Delivery, newState, type Sender } from './tell-channel.ts';

export interface OutageDeps {
  registry: Pick<Registry, 'document'>;
  incarnation: string;
  isLive(incarnation: string): boolean;
  clock: Clock;
}

/** The content of the document. */
interface Claim {
  speaker: string;
  states: [channel: string, ChannelState][];
}

export class Outage {
  readonly #deps: OutageDeps;
  readonly #sender: Sender;
  readonly #document: RegistryDocument;
  /** The states of the channels, while this tracker speaks. */
  #states = new Map<string, ChannelState>();
  /** Whether its states have notices that it sent without the registry, and whether another tracker has the claim since. */
  #isUnclaimed = false;
  #isBeside = false;
  #version: number | 'create' = 'create';
  #writing: Promise<unknown> = Promise.resolve();
  /** The deliveries that the history in the store lacks, by channel and id. */
  readonly unrecorded = new Map<string, { channel: string; delivery: Delivery }>();

  constructor(deps: OutageDeps, sender: Sender) {
    this.#deps = deps;
    this.#sender = sender;
    this.#document = deps.registry.document('outage');
  }

  /**
   * @param problem the outage, if this tracker sees one
   * @param isHeir whether this tracker tells the end of an outage whose speaker has ended
   */
  async round(
    routes: readonly (readonly [Channel, Route])[],
    problem: ShownProblem | undefined,
    isHeir: boolean,
  ): Promise<void> {
    const isDue = problem !== undefined && isAlarming(problem, this.#deps.clock.now());
    if (routes.length === 0 || !(isDue || isHeir || this.#states.size > 0) || !(await this.#maySpeak())) return;
    if (!isDue && this.#states.size === 0) return;
    for (const name of this.#states.keys())
      if (!routes.some(([channel]) => channel.name === name)) this.#states.delete(name);
    const tell = ([channel, route]: readonly [Channel, Route]): Promise<void> =>
      this.#sender.tell(channel, this.#states.get(channel.name) ?? newState, route, problem ? [problem] : [], (state) =>
        this.#save(channel.name, state),
      );
    await Promise.all(routes.map(tell));
  }

  /** Reads the claim, and takes over the states of a speaker that has ended. */
  async #maySpeak(): Promise<boolean> {
    const { incarnation } = this.#deps;
    const value = await this.#document.read().catch(() => undefined);
    if (value === undefined) return true;
    this.#version = value?.version ?? 'create';
    const { speaker, states } = value
      ? (JSON.parse(Buffer.from(value.data).toString()) as Claim)
      : { speaker: '', states: [] };
    this.#isUnclaimed &&= this.#states.size > 0;
    this.#isBeside = this.#isUnclaimed && speaker !== incarnation && states.length > 0;
    if (this.#isBeside || speaker === incarnation || states.length === 0) return true;
    const isTaken = this.#deps.isLive(speaker);
    this.#states = new Map(isTaken ? [] : states);
    return !isTaken;
  }

  /** Returns false if another tracker has claimed the outage first. */
  #save(channel: string, state: ChannelState): Promise<boolean> {
    for (const delivery of state.history) this.unrecorded.set(`${channel} ${delivery.id}`, { channel, delivery });
    if (state.items.length === 0 && !this.#states.has(channel)) return Promise.resolve(true);
    if (state.items.length === 0) this.#states.delete(channel);
    else this.#states.set(channel, { ...state, history: [] });
    if (this.#isBeside) return Promise.resolve(true);
    const written = this.#writing.then(async () => {
      const claim: Claim = { speaker: this.#deps.incarnation, states: [...this.#states] };
      try {
        this.#version = await this.#document.write(Buffer.from(JSON.stringify(claim)), this.#version);
        return true;
      } catch (error) {
        this.#isUnclaimed ||= toLtsError(error).reason !== 'VERSION_CONFLICT';
        return this.#isUnclaimed;
      }
    });
    this.#writing = written;
    return written;
  }
}
