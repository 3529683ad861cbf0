import type { Raw } from '../../../shared/grpc/contract.js';
import { FrameStream } from '../../../shared/grpc/frame-stream.js';
import type { JobServiceClient } from '../../../shared/grpc/generated/lts/v1/JobService.js';
import type { SubmitJobsRequest } from '../../../shared/grpc/generated/lts/v1/SubmitJobsRequest.js';
import type { SubmitJobsResponse__Output as Answer } from '../../../shared/grpc/generated/lts/v1/SubmitJobsResponse.js';
import type { Clock } from '../../../shared/time/clock.js';

/** Sends batches of jobs to one address. */
export class SubmitStream extends FrameStream<Raw<SubmitJobsRequest>, Answer> {
  constructor(client: Pick<JobServiceClient, 'submitStream'>, clock: Clock) {
    super(() => client.submitStream(), clock);
  }
}
