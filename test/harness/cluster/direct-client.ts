import { credentials } from '@grpc/grpc-js';
import { LtsError } from '../../../shared/errors/lts-error.ts';
import { fromGrpcError } from '../../../shared/errors/grpc-status.ts';
import { contract } from '../../../shared/grpc/contract.ts';
import type { Job } from '../../../shared/grpc/generated/lts/v1/Job.ts';
import type { SubmitResult__Output } from '../../../shared/grpc/generated/lts/v1/SubmitResult.ts';
import { clientOptions } from '../../../shared/grpc/options.ts';

const connectTimeoutMs = 10_000;

/** Calls one tracker on one connection, and never follows NOT_OWNER. */
export class DirectClient {
  readonly #client: InstanceType<typeof contract.JobService>;

  private constructor(address: string) {
    // Keeps the connection to a paused tracker.
    this.#client = new contract.JobService(address, credentials.createInsecure(), {
      ...clientOptions,
      'grpc.use_local_subchannel_pool': 1,
      'grpc.keepalive_time_ms': 300_000,
    });
  }

  /** Resolves when it is connected. */
  static async connect(address: string): Promise<DirectClient> {
    const direct = new DirectClient(address);
    await new Promise<void>((resolve, reject) => {
      direct.#client.waitForReady(Date.now() + connectTimeoutMs, (error) =>
        error === undefined ? resolve() : reject(error),
      );
    });
    return direct;
  }

  /** Submits one job without repetitions. Returns the outcome, or the LtsError of the call. */
  submit(job: Job, timeoutMs = 180_000): Promise<SubmitResult__Output | LtsError> {
    return new Promise((resolve) => {
      this.#client.submitJob({ job }, { deadline: Date.now() + timeoutMs }, (error, response) => {
        if (error !== null) resolve(fromGrpcError(error));
        else resolve(response?.result ?? new LtsError('INTERNAL', 'SubmitJob gave no result'));
      });
    });
  }

  close(): void {
    this.#client.close();
  }
}
