import { JobClient, type NewJob } from '../../../services/job-client/index.ts';
import { eventually } from '../../kit/eventually.ts';
import { LightWorker } from './light-worker.ts';
import { Queues } from './queues.ts';
import { limitKeyOf, nodeGroupOf } from './settings.ts';

const group = nodeGroupOf(0, 1);
const largeKey = 'large';
const perCall = 500;
const callsInFlight = 8;
const dayMs = 86_400_000;
/** Number of jobs of small tenants whose turn is measured. */
const probes = 10;
/** Slots of the worker that runs them. More than a key can have ready. */
const probeSlots = 50;
const timeoutMs = 120_000;

/** The jobs that wait beside the measured ones. */
export class ParkedKeys {
  readonly #tracker: string;
  readonly #client: JobClient;
  readonly #queues: Queues;

  constructor(tracker: string) {
    this.#tracker = tracker;
    this.#client = new JobClient({ trackers: [tracker], submitTimeout: timeoutMs });
    this.#queues = new Queues([tracker]);
  }

  /** Submits jobs of one paused key. */
  async parkInOneKey(jobs: number, payload: string): Promise<void> {
    await this.#client.limits.setKey({ node_group: group, limit_key: largeKey, paused: true });
    await this.#submit(jobs, () => ({ limit_key: largeKey, payload }));
  }

  /** Submits jobs of one paused type. */
  async parkInOneType(jobs: number, payload: string): Promise<void> {
    await this.#client.limits.setGroup({ node_group: group, types: { slow: { paused: true } } });
    await this.#submit(jobs, () => ({ type: 'slow', payload }));
  }

  /**
   * Gives each of `keys` keys a job that has run once and waits a day for its retry. The keys are in order, so the store
   * keeps a row for each besides its job. The `measuredKeys` are exempt from the order.
   */
  async parkInManyKeys(keys: number, payload: string, measuredKeys: number): Promise<void> {
    await this.#client.limits.setGroup({ node_group: group, key_in_order: true });
    for (let key = 0; key < measuredKeys; key++)
      await this.#client.limits.setKey({
        node_group: group,
        limit_key: limitKeyOf(key, measuredKeys),
        in_order: false,
      });
    let ran = 0;
    const worker = new LightWorker(this.#tracker, group, 2_000, async () => {
      ran += 1;
      return 'ATTEMPT_OUTCOME_LATER';
    });
    try {
      await worker.online();
      const retry = { max_retry_times: 1, retry_policy: { delay: dayMs } };
      await this.#submit(keys, (number) => ({ limit_key: `tenant-${number}`, payload, ...retry }));
      await eventually(async () => ran >= keys && (await this.waiting()) === keys, {
        timeoutMs: timeoutMs + keys,
        what: 'the job of each key waits for its retry',
      });
    } finally {
      worker.close();
    }
  }

  /** Counts the waiting jobs. */
  waiting(): Promise<number> {
    return this.#queues.count('waiting', 'ready');
  }

  /**
   * Resumes the paused key, and returns the maximum number of its starts between the acceptance of a small tenant's job
   * and the start of that job. All slots are busy during the submit, so nothing starts between the acceptance and its
   * reply, and the order of tasks on the worker's one stream gives the count without a clock.
   */
  async startsBeforeSmallTenant(): Promise<number> {
    const running: { id: string; end: () => void }[] = [];
    const worker = new LightWorker(
      this.#tracker,
      group,
      probeSlots,
      (id) => new Promise<void>((end) => running.push({ id, end })),
    );
    const slotsBusy = (): Promise<unknown> =>
      eventually(() => running.length === probeSlots, { timeoutMs, what: 'the large key fills all slots' });
    try {
      await this.#client.limits.setKey({ node_group: group, limit_key: largeKey, paused: false, max_running: 1_000 });
      await slotsBusy();
      let maxStarts = 0;
      for (let probe = 0; probe < probes; probe++) {
        const key = `small-${probe}`;
        const small = await this.#client.submit({ task_id: key, node_group: group, limit_key: key });
        for (let starts = 0, place = -1; place < 0; starts += probeSlots) {
          for (const { end } of running.splice(0)) end();
          await slotsBusy();
          place = running.findIndex(({ id }) => id === small.instance_id);
          maxStarts = Math.max(maxStarts, starts + place);
        }
      }
      return maxStarts;
    } finally {
      worker.close();
    }
  }

  async close(): Promise<void> {
    this.#queues.close();
    await this.#client.close();
  }

  async #submit(jobs: number, fieldsOf: (number: number) => Partial<NewJob>): Promise<void> {
    let next = 0;
    const caller = async (): Promise<void> => {
      while (next < jobs) {
        const first = next;
        next = Math.min(jobs, first + perCall);
        const numbers = Array.from({ length: next - first }, (_, index) => first + index);
        const results = await this.#client.submitMany(
          numbers.map((number) => ({ ...fieldsOf(number), task_id: `parked-${number}`, node_group: group })),
        );
        const refused = results.find(({ outcome }) => outcome !== 'SUBMIT_OUTCOME_ACCEPTED');
        if (refused !== undefined) throw new Error(`a job was not accepted: ${refused.outcome} ${refused.message}`);
      }
    };
    await Promise.all(Array.from({ length: callsInFlight }, caller));
  }
}
