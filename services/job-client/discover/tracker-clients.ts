import { Client, type ClientUnaryCall } from '@grpc/grpc-js';
import { contract, rawContract } from '../../../shared/grpc/contract.ts';
import type { FeedbackServiceClient } from '../../../shared/grpc/generated/lts/v1/FeedbackService.ts';
import { openClient, openForwardingClient, openStreamClient } from '../../../shared/grpc/channel.ts';
import { ConnectionPool } from '../../../shared/grpc/connection-pool.ts';
import { answerOf, startCall, type UnaryCall } from '../../../shared/grpc/unary-call.ts';
import type { Clock } from '../../../shared/time/clock.ts';
import { EndStream } from '../jobs/end-stream.ts';
import { SubmitStream } from '../submit/submit-stream.ts';

/** The gRPC clients of one address. Those for calls share a connection. */
export interface ClientsOfTracker {
  /**
   * Makes a unary call. A token in its metadata replaces that of this process. Rejects with the error of gRPC.
   *
   * @param isHeld whether the call is a long poll, which uses a separate connection
   */
  send(call: UnaryCall, deadline: number, isHeld: boolean): Promise<unknown>;
  submits: SubmitStream;
  ends: EndStream;
  feedback: ConnectionPool<FeedbackServiceClient>;
  close(): void;
}

/** Maximum addresses with open clients, more than a cluster has. The least recently used ones are closed. */
const maxOpenAddresses = 64;

/** Clients by address, opened at first use. */
export class TrackerClients {
  readonly #open = new Map<string, ClientsOfTracker>();
  readonly #clock: Clock;
  readonly #access: string | undefined;
  readonly #agent: string | undefined;

  /**
   * @param access folder with certificates and token. Undefined means plain text
   * @param agent user agent of this process; see openClient
   */
  constructor(clock: Clock, access?: string, agent?: string) {
    this.#clock = clock;
    this.#access = access;
    this.#agent = agent;
  }

  /** Whether each call carries a token of this process. */
  get hasToken(): boolean {
    return this.#access !== undefined;
  }

  at(address: string): ClientsOfTracker {
    const known = this.#open.get(address);
    if (known !== undefined) return known;
    for (const oldest of this.#open.keys()) if (this.#open.size >= maxOpenAddresses) this.#close(oldest);
    const job = openClient(rawContract.JobService, address, this.#access, this.#agent);
    const submits = new SubmitStream(job, this.#clock);
    const feedback = new ConnectionPool(() => openStreamClient(contract.FeedbackService, address, this.#access));
    const waits = new ConnectionPool(() => openStreamClient(Client, address, this.#access, this.#agent), {
      keepsIdle: true,
    });
    const forwarding = new ConnectionPool(() => openForwardingClient(address, this.#access), { keepsIdle: true });
    const { path, requestSerialize, responseDeserialize } = contract.AdminService.service.WatchEnds;
    const ends = new EndStream(
      () => job.makeBidiStreamRequest(path, requestSerialize, responseDeserialize),
      this.#clock,
    );
    const clients: ClientsOfTracker = {
      send: (call, deadline, isHeld) =>
        answerOf((answer) => {
          const start = (client: Client): ClientUnaryCall => startCall(client, call, deadline, answer);
          if (this.hasToken && call.metadata?.get('authorization').length) return forwarding.call(start);
          return isHeld ? waits.call(start) : start(job);
        }),
      submits,
      ends,
      feedback,
      close: () => {
        for (const client of [submits, ends, job, waits, forwarding, feedback]) client.close();
      },
    };
    this.#open.set(address, clients);
    return clients;
  }

  /** Gives up the waits at addresses that no longer own their groups. */
  releaseMovedWaits(ownerOf: (group: string) => string | undefined): void {
    for (const [address, { ends }] of this.#open) ends.release((group) => (ownerOf(group) ?? address) !== address);
  }

  closeAll(): void {
    for (const address of this.#open.keys()) this.#close(address);
  }

  #close(address: string): void {
    this.#open.get(address)?.close();
    this.#open.delete(address);
  }
}
