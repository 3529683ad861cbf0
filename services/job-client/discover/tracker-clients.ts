import { contract, rawContract } from '../../../shared/grpc/contract.js';
import type { AdminServiceClient } from '../../../shared/grpc/generated/lts/v1/AdminService.js';
import type { FeedbackServiceClient } from '../../../shared/grpc/generated/lts/v1/FeedbackService.js';
import type { JobServiceClient } from '../../../shared/grpc/generated/lts/v1/JobService.js';
import type { ScheduleServiceClient } from '../../../shared/grpc/generated/lts/v1/ScheduleService.js';
import { openClient, openStreamClient } from '../../../shared/grpc/channel.js';
import { ConnectionPool } from '../../../shared/grpc/connection-pool.js';
import type { Clock } from '../../../shared/time/clock.js';
import { SubmitStream } from '../submit/submit-stream.js';

/** The clients of one address; those for calls share a connection. */
export interface ClientsOfTracker {
  /** Carries jobs as their bytes: see Raw. */
  job: JobServiceClient;
  /** Submits jobs over `job`. */
  submits: SubmitStream;
  admin: AdminServiceClient;
  /** For calls that the tracker holds until a run has ended. */
  waits: ConnectionPool<AdminServiceClient>;
  feedback: ConnectionPool<FeedbackServiceClient>;
  schedule: ScheduleServiceClient;
}

/** Maximum addresses with open clients, more than a cluster has. The least recently used ones are closed. */
const maxOpen = 64;

/** Clients by address, opened at first use. */
export class TrackerClients {
  readonly #open = new Map<string, ClientsOfTracker>();
  readonly #clock: Clock;
  readonly #access: string | undefined;
  readonly #agent: string | undefined;

  /**
   * @param access folder with certificates and token. Undefined means plain text
   * @param agent what this process is; see openClient
   */
  constructor(clock: Clock, access?: string, agent?: string) {
    this.#clock = clock;
    this.#access = access;
    this.#agent = agent;
  }

  /** Whether each call has a token of this process. */
  get hasToken(): boolean {
    return this.#access !== undefined;
  }

  at(address: string): ClientsOfTracker {
    const known = this.#open.get(address);
    if (known !== undefined) return known;
    for (const oldest of this.#open.keys()) if (this.#open.size >= maxOpen) this.#close(oldest);
    const job = openClient(rawContract.JobService, address, this.#access, this.#agent);
    const clients = {
      submits: new SubmitStream(job, this.#clock),
      job,
      admin: openClient(contract.AdminService, address, this.#access, this.#agent),
      feedback: new ConnectionPool(() => openStreamClient(contract.FeedbackService, address, this.#access)),
      waits: new ConnectionPool(() => openStreamClient(contract.AdminService, address, this.#access, this.#agent), {
        keepsIdle: true,
      }),
      schedule: openClient(contract.ScheduleService, address, this.#access, this.#agent),
    };
    this.#open.set(address, clients);
    return clients;
  }

  closeAll(): void {
    for (const address of this.#open.keys()) this.#close(address);
  }

  #close(address: string): void {
    const clients = this.#open.get(address);
    this.#open.delete(address);
    if (clients === undefined) return;
    const { job, submits, admin, waits, feedback, schedule } = clients;
    for (const client of [submits, job, admin, waits, feedback, schedule]) client.close();
  }
}
