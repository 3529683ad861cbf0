import { type ServiceError, status } from '@grpc/grpc-js';
import { reasonKey } from '../../../shared/errors/grpc-status.js';
import type { UnaryName } from '../../../shared/grpc/methods.js';
import type { Clock } from '../../../shared/time/clock.js';
import type { TrackerClients } from './tracker-clients.js';

/** The releases whose trackers ignore unknown fields of a job, newest first, each with a method that it lacks. */
const ignoringReleases: readonly { release: string; lacks: UnaryName }[] = [
  { release: '0.14.1', lacks: 'ScheduleService/PreviewCalendar' },
  { release: '0.1.0', lacks: 'ScheduleService/ListScheduleVersions' },
];
/** Number of jobs after which asking the tracker is cheaper than searching further jobs for newer fields. */
const maxPlainJobs = 1_000;

/**
 * Recognises the trackers that would run a job without its newer fields. Later ones refuse such a job themselves. It asks
 * for methods, because a caller that may only submit cannot read versions.
 */
export class OldTrackers {
  readonly #clients: TrackerClients;
  readonly #clock: Clock;
  /** Addresses of trackers that ignore no field. */
  readonly #current = new Set<string>();
  #plainJobs = 0;

  constructor(clients: TrackerClients, clock: Clock) {
    this.#clients = clients;
    this.#clock = clock;
  }

  isCurrent(address: string): boolean {
    return this.#current.has(address);
  }

  /** Forgets an address after a failed call, because another release may return there. */
  forget(address: string): void {
    this.#current.delete(address);
  }

  /** Counts jobs that had no newer field, and asks in the background after many. */
  countPlain(address: string, count: number, timeoutMs: number): void {
    this.#plainJobs += count;
    if (this.#plainJobs < maxPlainJobs) return;
    this.#plainJobs = 0;
    this.releaseAt(address, timeoutMs).catch(() => undefined);
  }

  /** Returns the release of the tracker if it ignores unknown fields. Rejects with the error of gRPC. */
  async releaseAt(address: string, timeoutMs: number): Promise<string | undefined> {
    const deadline = this.#clock.now() + timeoutMs;
    let found: string | undefined;
    for (const { release, lacks } of ignoringReleases) {
      if (await this.#serves(address, lacks, deadline)) break;
      found = release;
    }
    if (found === undefined) this.#current.add(address);
    return found;
  }

  async #serves(address: string, name: UnaryName, deadline: number): Promise<boolean> {
    try {
      await this.#clients.at(address).send({ name, request: {} }, deadline, false);
    } catch (error) {
      const { code, metadata } = error as Partial<ServiceError>;
      if (code === status.UNIMPLEMENTED) return false;
      // A refusal with a reason comes from the method itself.
      if (!metadata?.get(reasonKey).length) throw error;
    }
    return true;
  }
}
