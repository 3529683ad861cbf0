import { type ClientDuplexStream, credentials } from '@grpc/grpc-js';
import { contract } from '../../../shared/grpc/contract.ts';
import type { TaskResult } from '../../../shared/grpc/generated/lts/v1/TaskResult.ts';
import type { WorkRequest } from '../../../shared/grpc/generated/lts/v1/WorkRequest.ts';
import type { WorkResponse__Output } from '../../../shared/grpc/generated/lts/v1/WorkResponse.ts';
import { newId } from '../../../shared/ids.ts';
import { systemClock } from '../../../shared/time/clock.ts';

/** Time for which results and slots are collected before they are sent. */
const gatherMs = 1;

/** The code of all tasks. Its outcome is SUCCESS unless it returns another. */
type Run = (instanceId: string) => Promise<TaskResult['outcome'] | void>;

/**
 * A worker that uses the Work stream directly, without the library, so that hundreds of them fit into one process. It
 * stores nothing and does not reconnect.
 */
export class LightWorker {
  readonly #incarnation = newId();
  readonly #call: ClientDuplexStream<WorkRequest, WorkResponse__Output>;
  readonly #run: Run;
  readonly #slots: number;
  #granted = 0;
  #sequence = 0;
  #logSequence = 0;
  #results: TaskResult[] = [];
  #online: () => void = () => undefined;
  #gathering = false;

  /**
   * @param run is called for every task
   * @param types that it runs; none: all
   */
  constructor(tracker: string, nodeGroup: string, slots: number, run: Run, types: string[] = [], nodeId = nodeGroup) {
    this.#run = run;
    this.#slots = slots;
    const client = new contract.WorkerService(tracker, credentials.createInsecure(), {
      'grpc.use_local_subchannel_pool': 1,
    });
    this.#call = client.work();
    this.#call.on('data', (frame: WorkResponse__Output) => this.#take(frame));
    this.#call.on('error', () => undefined);
    this.#call.write({
      hello: { node_id: nodeId, incarnation: this.#incarnation, node_group: nodeGroup, types, work_threads: slots },
    });
  }

  /** Resolves when its slots are granted, and rejects if its stream fails before that. */
  online(): Promise<void> {
    return new Promise((resolve, reject) => {
      this.#online = resolve;
      this.#call.once('error', reject);
    });
  }

  /** Logs so many lines of an attempt, each with its number. */
  log(instanceId: string, attempt: number, from: number, count: number, text = 'is imported'): void {
    const at = systemClock.now();
    const lines = Array.from({ length: count }, (_, i) => ({
      instance_id: instanceId,
      attempt,
      at,
      text: `row ${from + i} ${text}`,
    }));
    this.#call.write({ logs: { sequence: ++this.#logSequence, lines } });
  }

  close(): void {
    this.#call.cancel();
  }

  #take(frame: WorkResponse__Output): void {
    if (frame.ping) this.#call.write({ pong: { nonce: frame.ping.nonce } });
    if (frame.owns) {
      this.#call.write({ inventory: { end: true } });
      this.#grant(this.#slots);
      this.#online();
    }
    for (const { instance_id, attempt } of frame.tasks?.tasks ?? []) {
      void this.#run(instance_id).then((outcome) => {
        const at = systemClock.now();
        this.#results.push({
          instance_id,
          attempt,
          incarnation: this.#incarnation,
          outcome: outcome ?? 'ATTEMPT_OUTCOME_SUCCESS',
          started_at: at,
          ended_at: at,
        });
        this.#gather();
      });
    }
  }

  #gather(): void {
    if (this.#gathering) return;
    this.#gathering = true;
    systemClock.after(gatherMs, () => {
      this.#gathering = false;
      const results = this.#results;
      this.#results = [];
      this.#call.write({ results: { sequence: ++this.#sequence, results } });
      this.#grant(results.length);
    });
  }

  #grant(more: number): void {
    this.#granted += more;
    this.#call.write({ slots: { granted: this.#granted } });
  }
}
