import { invalidField } from '../../../../../shared/errors/lts-error.ts';
import type { Node } from '../../../../../shared/grpc/generated/lts/v1/Node.ts';
import type { ReceivedOf } from '../../../../../shared/grpc/methods.ts';
import type { Clock } from '../../../../../shared/time/clock.ts';

/** Time without a report after which a gateway is gone. Gateways report every 5 s. */
const goneAfterMs = 20_000;
/** Time for which a gateway that went with stored entries is listed. */
const keepGoneMs = 86_400_000;
const maxGateways = 1_000;
const maxTextLength = 300;

/** The gateways that have reported to this tracker. Kept in memory, because they report again. */
export class GatewayList {
  readonly #clock: Clock;
  /** Last reports by host and node id, oldest first. The default node id is the same on all hosts. */
  readonly #reports = new Map<string, { node: Node; hasLeft: boolean; at: number; emptyAt: number }>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Records a report. Throws INVALID_ARGUMENT. */
  report({ pid, since, stored, stopped, ...texts }: ReceivedOf<'AdminService/ReportGateway'>): void {
    if (texts.node_id === '') throw invalidField('node_id', 'node_id is empty; give the id of the gateway');
    for (const [field, { length }] of Object.entries(texts))
      if (length > maxTextLength)
        throw invalidField(field, `${field} has ${length} characters; give at most ${maxTextLength}`);
    const name = `${texts.host}\n${texts.node_id}`;
    const at = this.#clock.monotonic();
    const emptyAt = stored === 0 ? at : (this.#reports.get(name)?.emptyAt ?? at);
    this.#reports.delete(name);
    const [oldest = ''] = this.#reports.keys();
    if (this.#reports.size >= maxGateways) this.#reports.delete(oldest);
    const node: Node = { kind: 'NODE_KIND_GATEWAY', ...texts, pid, since, stored };
    this.#reports.set(name, { node, hasLeft: stopped, at, emptyAt });
  }

  /** Whether a process has shut down with an empty FailStore. */
  hasLeft(incarnation: string): boolean {
    return [...this.#reports.values()].some(
      ({ node, hasLeft }) => hasLeft && node.incarnation === incarnation && !node.stored,
    );
  }

  /** Returns the running gateways with stored entries, and for how long they have had some. */
  backlogs(): { node: Node; forMs: number }[] {
    const now = this.#clock.monotonic();
    return [...this.#reports.values()].flatMap(({ node, at, emptyAt }) =>
      node.stored && now - at < goneAfterMs ? { node, forMs: at - emptyAt } : [],
    );
  }

  list(withGone: boolean): Node[] {
    return [...this.#reports.values()].flatMap(({ node, hasLeft, at }): Node[] => {
      const ageMs = Math.round(this.#clock.monotonic() - at);
      if (!hasLeft && ageMs < goneAfterMs) return [{ ...node, state: 'NODE_STATE_ONLINE' }];
      if (!withGone || node.stored === 0 || ageMs >= keepGoneMs) return [];
      return [{ ...node, state: 'NODE_STATE_GONE', last_seen: this.#clock.now() - ageMs }];
    });
  }
}
