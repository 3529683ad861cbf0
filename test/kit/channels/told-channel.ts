import { Route } from '../../../services/job-tracker/operations/alerts/routing.ts';
import {
  type Channel,
  type ChannelState,
  newState,
  Sender,
} from '../../../services/job-tracker/operations/alerts/tell-channel.ts';
import { noticeSender } from '../../../services/job-tracker/operations/alerts/channels/send-notice.ts';
import type { ShownProblem } from '../../../services/job-tracker/operations/problems/overview.ts';
import { continued, type Finding, type Problem } from '../../../services/job-tracker/operations/problems/problem.ts';
import type { Rule } from '../../../services/job-tracker/operations/problems/rules.ts';
import { GroupSet } from '../../../shared/access/group-set.ts';
import type { Channel__Output } from '../../../shared/grpc/generated/lts/v1/Channel.ts';
import { newId } from '../../../shared/ids.ts';
import { silentLogger as log } from '../../../shared/log/logger.ts';
import { VirtualClock } from '../virtual-clock.ts';

/** The sender of a tracker with one real channel, in played time. */
export class ToldChannel {
  readonly clock: VirtualClock = new VirtualClock();
  state: ChannelState = newState;
  readonly #channel: Channel;
  readonly #sender: Sender;
  #problems: Problem[] = [];

  constructor(value: Channel__Output) {
    const { clock } = this;
    this.#channel = { name: 'ops', revision: 1, value } as Channel;
    const sendNotice = noticeSender({}, { clock, log });
    this.#sender = new Sender({
      cluster: 'default',
      consoleUrl: () => '',
      sendNotice,
      newId: () => newId(),
      clock,
      log,
    });
  }

  /** Plays the rounds of some minutes in which exactly these problems are open. */
  async play(minutes: number, ...open: Finding[]): Promise<void> {
    const rule = { name: 'all', to: ['ops'], on: [], task_id: '', type: '', groups: new GroupSet(['*']) };
    const route = new Route('ops', [rule as unknown as Rule]);
    this.#problems = continued(open, this.#problems, this.clock.now());
    const shown = this.#problems.map((each): ShownProblem => ({
      ...each,
      isStale: false,
      isMuted: false,
      silencedUntil: 0,
    }));
    for (let round = 0; round < 6 * minutes; round++) {
      await this.#sender.tell(this.#channel, this.state, route, shown, async (state) => Boolean((this.state = state)));
      await this.clock.advance(10_000);
    }
  }
}

/** A problem of a task. */
export const failing = (subject: string, more: Partial<Finding> = {}): Finding => ({
  kind: 'SCHEDULE_FAILING',
  node_group: 'etl',
  subject,
  ...more,
});
