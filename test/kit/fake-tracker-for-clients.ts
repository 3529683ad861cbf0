import {
  type Metadata,
  type Server,
  type ServerDuplexStream,
  type ServerWritableStream,
  type UntypedHandleCall,
} from '@grpc/grpc-js';
import { LtsError } from '../../shared/errors/lts-error.ts';
import { contract, rawContract } from '../../shared/grpc/contract.ts';
import type { CancelJobRequest__Output } from '../../shared/grpc/generated/lts/v1/CancelJobRequest.ts';
import type { CancelJobResponse } from '../../shared/grpc/generated/lts/v1/CancelJobResponse.ts';
import type { ClusterMap } from '../../shared/grpc/generated/lts/v1/ClusterMap.ts';
import type { Instance } from '../../shared/grpc/generated/lts/v1/Instance.ts';
import type { Job__Output } from '../../shared/grpc/generated/lts/v1/Job.ts';
import type { ListInstancesRequest__Output } from '../../shared/grpc/generated/lts/v1/ListInstancesRequest.ts';
import type { ListInstancesResponse } from '../../shared/grpc/generated/lts/v1/ListInstancesResponse.ts';
import type { SubmitResult } from '../../shared/grpc/generated/lts/v1/SubmitResult.ts';
import type { WatchClusterResponse } from '../../shared/grpc/generated/lts/v1/WatchClusterResponse.ts';
import type { WatchFeedbackRequest__Output } from '../../shared/grpc/generated/lts/v1/WatchFeedbackRequest.ts';
import type { WatchFeedbackResponse } from '../../shared/grpc/generated/lts/v1/WatchFeedbackResponse.ts';
import { createHandlers } from '../../shared/grpc/handlers.ts';
import { decodeJob } from '../../shared/grpc/codecs/job-codec.ts';
import { createServer, listen } from '../../shared/grpc/listen.ts';
import { SubmitStreams } from '../../shared/grpc/submit-streams.ts';
import { silentLogger } from '../../shared/log/logger.ts';

/** A receiver of results that is connected to a FakeTrackerForClients. */
export type FakeReceiver = ServerDuplexStream<WatchFeedbackRequest__Output, WatchFeedbackResponse>;

/** A tracker in this process that accepts all jobs and records all calls. Its answers can be changed at any time. */
export class FakeTrackerForClients {
  address = '';
  /** Jobs of each SubmitJobs call. */
  readonly calls: Job__Output[][] = [];
  /** Ids of the jobs that were marked as late from a FailStore. */
  readonly late = new Set<string>();
  readonly cancels: CancelJobRequest__Output[] = [];
  readonly cancelMetadata: Metadata[] = [];
  readonly receivers = new Set<FakeReceiver>();
  readonly frames: WatchFeedbackRequest__Output[] = [];
  /** Awaited before the stream of a receiver that leaves is closed. */
  onLeave: () => Promise<void> | void = () => undefined;
  /** Returns the answer for a job. Undefined means accepted. */
  onJob: (job: Job__Output) => SubmitResult | undefined = () => undefined;
  /** Called and awaited before each answer to SubmitJobs. An exception is the answer. */
  onCall: (jobs: readonly Job__Output[]) => void | Promise<void> = () => undefined;
  onCancel: (request: CancelJobRequest__Output) => CancelJobResponse = ({ instance_id: id }) => ({
    outcome: 'CANCEL_OUTCOME_CANCELLED',
    instance_ids: [id],
  });
  /** Calls of ScheduleService. */
  readonly scheduleCalls: { method: string; request: object; metadata: Metadata }[] = [];
  /** Returns the answer of ScheduleService. An exception is the answer, too. */
  onSchedule: (method: string, request: { node_group: string; task_id: string; live_only?: boolean }) => object = (
    _,
    { task_id: taskId },
  ) => {
    throw new LtsError('NOT_FOUND', `there is no schedule ${taskId}`);
  };
  /** The instances that ListInstances returns. */
  instances: Instance[] = [];
  map: ClusterMap | undefined;
  readonly #server: Server = createServer();
  readonly #watchers = new Set<ServerWritableStream<unknown, WatchClusterResponse>>();

  /** All received jobs, in order. */
  get jobs(): Job__Output[] {
    return this.calls.flat();
  }

  async start(port = 0): Promise<this> {
    const handlers = createHandlers(silentLogger);
    this.#server.addService(rawContract.JobService.service, {
      ...new SubmitStreams().handlers(handlers, (jobs, late) => this.#submit(jobs, late)),
      CancelJob: handlers.unary<CancelJobRequest__Output, CancelJobResponse>((request, { metadata }) => {
        this.cancelMetadata.push(metadata);
        this.cancels.push(request);
        return this.onCancel(request);
      }) as UntypedHandleCall,
    });
    this.#server.addService(contract.AdminService.service, {
      ListInstances: handlers.unary<ListInstancesRequest__Output, ListInstancesResponse>(
        ({ node_group: group, task_id: task }) => ({
          instances: this.instances.filter(({ job }) => job?.node_group === group && job.task_id === task),
        }),
      ) as UntypedHandleCall,
    });
    const methods = Object.keys(contract.ScheduleService.service);
    this.#server.addService(
      contract.ScheduleService.service,
      Object.fromEntries(
        methods.map((method) => [
          method,
          handlers.unary<{ node_group: string; task_id: string }, object>((request, { metadata }) => {
            this.scheduleCalls.push({ method, request, metadata });
            return this.onSchedule(method, request);
          }) as UntypedHandleCall,
        ]),
      ),
    );
    this.#server.addService(contract.ClusterService.service, {
      WatchCluster: (call: ServerWritableStream<unknown, WatchClusterResponse>) => {
        this.#watchers.add(call);
        call.on('cancelled', () => this.#watchers.delete(call));
        if (this.map !== undefined) call.write({ map: this.map });
      },
    });
    this.#server.addService(contract.FeedbackService.service, {
      WatchFeedback: (call: FakeReceiver) => this.#receive(call),
    });
    this.address = `127.0.0.1:${await listen(this.#server, '127.0.0.1', port)}`;
    return this;
  }

  /** Sends a map in which the tracker at `owner` owns the only partition. */
  showOwner(version: number, owner: string, ...others: string[]): void {
    const trackers = [owner, ...others].map((address) => ({ node_id: address, address }));
    this.map = { version, partitions: 1, trackers, owners: [{ partition: 0, node_id: owner }] };
    for (const watcher of this.#watchers) watcher.write({ map: this.map });
  }

  stop(): void {
    this.#server.forceShutdown();
  }

  async #submit(jobs: readonly Buffer[], late: boolean): Promise<SubmitResult[]> {
    const decoded = jobs.map((bytes) => decodeJob(bytes));
    if (late) for (const { instance_id: id } of decoded) this.late.add(id);
    this.calls.push(decoded);
    await this.onCall(decoded);
    return decoded.map(
      (job) => this.onJob(job) ?? { instance_id: job.instance_id, outcome: 'SUBMIT_OUTCOME_ACCEPTED' },
    );
  }

  #receive(call: FakeReceiver): void {
    this.receivers.add(call);
    call.on('data', (frame: WatchFeedbackRequest__Output) => {
      this.frames.push(frame);
      if (frame.frame === 'hello') call.write({ results: [] });
    });
    const gone = (): void => void this.receivers.delete(call);
    call.on('cancelled', gone);
    call.on('error', gone);
    call.on('end', () => {
      gone();
      void Promise.resolve(this.onLeave()).then(() => call.end());
    });
  }
}
