import type { Raw } from '../../../shared/grpc/contract.ts';
import { FrameStream } from '../../../shared/grpc/frame-stream.ts';
import type { JobServiceClient } from '../../../shared/grpc/generated/lts/v1/JobService.ts';
import type { SubmitJobsRequest } from '../../../shared/grpc/generated/lts/v1/SubmitJobsRequest.ts';
import type { SubmitJobsResponse__Output as Answer } from '../../../shared/grpc/generated/lts/v1/SubmitJobsResponse.ts';
import type { Clock } from '../../../shared/time/clock.ts';

/** Sends batches of jobs to one address. */
export class SubmitStream extends FrameStream<Raw<SubmitJobsRequest>, Answer> {
  constructor(client: Pick<JobServiceClient, 'submitStream'>, clock: Clock) {
    super(() => client.submitStream(), clock);
  }
}
