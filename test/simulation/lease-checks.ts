import { leaseMsOf } from '../../services/job-tracker/core/dispatch/polling/poll-incarnation.ts';

/** The clocks of the trackers run up to a thousandth too fast. */
const clockRate = 0.998;

/** Checks the attempts of workers that poll: none is handed out twice, and none is lost within its lease. */
export class LeaseChecks {
  readonly #violate: (promise: number, message: string) => void;
  readonly #handedOut = new Set<string>();
  /** By attempt: the latest time from which a whole lease was promised. */
  readonly #renewedAt = new Map<string, number>();
  readonly #lost = new Map<string, { at: number; leaseMs: number }>();

  constructor(violate: (promise: number, message: string) => void) {
    this.#violate = violate;
  }

  get counts(): { handedOut: number; lost: number } {
    return { handedOut: this.#handedOut.size, lost: this.#lost.size };
  }

  /** An owner has put a task into a reply, which may never arrive. */
  handedOut(id: string, attempt: number, now: number, name = `${id}/${attempt}`): void {
    if (this.#handedOut.has(name)) this.#violate(7, `${name} was handed out twice`);
    this.#handedOut.add(name);
    this.renewed(id, attempt, now);
  }

  /** A call that was sent at this time has renewed the lease, as its reply says. */
  renewed(id: string, attempt: number, sentAt: number): void {
    this.#renewedAt.set(`${id}/${attempt}`, sentAt);
    this.#check(`${id}/${attempt}`);
  }

  lost(id: string, attempt: number, incarnation: string, now: number): void {
    const leaseMs = leaseMsOf(incarnation);
    if (leaseMs === undefined) return;
    this.#lost.set(`${id}/${attempt}`, { at: now, leaseMs });
    this.#check(`${id}/${attempt}`);
  }

  #check(name: string): void {
    const [lost, renewedAt] = [this.#lost.get(name), this.#renewedAt.get(name)];
    if (lost === undefined || renewedAt === undefined || lost.at >= renewedAt + lost.leaseMs * clockRate) return;
    this.#violate(5, `${name} was lost ${Math.round(lost.at - renewedAt)} ms into its lease of ${lost.leaseMs} ms`);
  }
}
