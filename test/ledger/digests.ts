/** The messages of an application. `sendOrStart` gives them to a digest for each tenant, which has one effect for each. */
import { DoNotRetry, durable, type Runner } from '../../services/task-tracker/index.ts';
import { Random } from '../chaos/random.ts';
import type { Host, Stage } from '../harness/played/stage.ts';
import type { Entry, Ledger } from './ledger.ts';

export interface PlannedMessage {
  id: string;
  tenant: string;
  /** Minute of the send. */
  at: number;
  /** Whether it is sent again a minute later. */
  isResent?: boolean;
  /** Whether its step throws once. */
  isFlaky?: boolean;
  /** Whether it fails its run, which an operator then retries. */
  isBroken?: boolean;
}

/** The group without a failure handler. */
const group = 'b';

/**
 * Makes the messages of a seed.
 *
 * @param forgets whether the retention deletes ended runs meanwhile, and with them their messages and ids
 */
export function messagesOf(seed: number, forgets: boolean): PlannedMessage[] {
  const random = new Random(seed + 1_000_000);
  const times = Array.from({ length: random.whole(3, 10) }, () => random.whole(0, 6)).toSorted((a, b) => a - b);
  return times.map((at, i) => ({
    id: `m${i}`,
    tenant: random.pick(['ann', 'ann', 'bob']),
    at,
    ...(random.next() < 0.3 && !forgets && { isResent: true }),
    ...(random.next() < 0.15 && { isFlaky: true }),
    ...(random.next() < 0.1 && !forgets && { isBroken: true }),
  }));
}

/** Sends the messages, and repairs the digests that fail. */
export class Digests {
  readonly #messages: readonly PlannedMessage[];
  readonly #stage: Stage;
  readonly #ledger: Ledger;
  /** Messages whose step has thrown. */
  readonly #thrown = new Set<string>();
  readonly #retried = new Set<string>();

  constructor(messages: readonly PlannedMessage[], stage: Stage, ledger: Ledger) {
    this.#messages = messages;
    this.#stage = stage;
    this.#ledger = ledger;
  }

  /** Returns a runner that takes up to two messages, so that the others go to later runs. */
  runner(host: Host): Runner {
    return durable(async ({ receive, step }) => {
      const batch: PlannedMessage[] = [];
      while (batch.length < 2) {
        const got = await receive(`message ${batch.length}`, 'event', '10s');
        if (!got) break;
        batch.push(JSON.parse(got.value) as PlannedMessage);
      }
      for (const message of batch) await step(message.id, () => this.#process(message, host));
    });
  }

  async #process({ id, tenant, isFlaky, isBroken }: PlannedMessage, host: Host): Promise<void> {
    if ((isFlaky || isBroken) && !this.#thrown.has(id)) {
      this.#thrown.add(id);
      throw isBroken ? new DoNotRetry('broken') : new Error('flaky');
    }
    await this.#ledger.perform(`digest ${tenant} ${id}`, host);
  }

  async send(minute: number): Promise<void> {
    const { client } = this.#stage;
    for (const message of this.#messages) {
      if (message.at !== minute && !(message.isResent && message.at === minute - 1)) continue;
      const job = { node_group: group, task_id: `digest-${message.tenant}`, type: 'digest', max_lost: 100 };
      await this.#stage.during(client.messages.sendOrStart(job, 'event', message, { id: message.id }));
    }
  }

  /** Retries each failed digest, as soon as its task has no live run. */
  async repair(): Promise<void> {
    if (this.#thrown.size === 0) return;
    const { client } = this.#stage;
    const failed = await this.#stage.during(client.list({ node_group: group, type: 'digest', states: ['FAILED'] }));
    for (const { instance_id } of failed.instances.filter((run) => !this.#retried.has(run.instance_id))) {
      const { jobs } = await this.#stage.during(client.retry({ node_group: group, instance_id, only_failed: true }));
      if (jobs[0]?.outcome === 'RETRY_OUTCOME_ACCEPTED') this.#retried.add(instance_id);
    }
  }
}

/** Each message has its effect once. A tenant's effects are in order, unless a retry came after later runs. */
export function* messageViolations(messages: readonly PlannedMessage[], entries: readonly Entry[]): Generator<string> {
  const done = entries.flatMap(({ kind, subject }) => (kind === 'done' ? subject : []));
  for (const tenant of new Set(messages.map((message) => message.tenant))) {
    const own = messages.filter((message) => message.tenant === tenant);
    const wanted = own.map(({ id }) => `digest ${tenant} ${id}`);
    const effects = done.filter((effect) => effect.startsWith(`digest ${tenant} `));
    const details = `[${effects.join()}] in place of [${wanted.join()}]`;
    if (effects.toSorted().join() !== wanted.toSorted().join()) yield `message lost or repeated: ${details}`;
    else if (!own.some(({ isBroken }) => isBroken) && effects.join() !== wanted.join())
      yield `order of messages: ${details}`;
  }
}
