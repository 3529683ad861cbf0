import type { Raw } from '../../../shared/grpc/contract.js';
import { FrameStream } from '../../../shared/grpc/frame-stream.js';
import type { JobServiceClient } from '../../../shared/grpc/generated/lts/v1/JobService.js';
import type { SubmitJobsRequest } from '../../../shared/grpc/generated/lts/v1/SubmitJobsRequest.js';
import type { SubmitJobsResponse__Output as Answer } from '../../../shared/grpc/generated/lts/v1/SubmitJobsResponse.js';
import { answerOf } from '../../../shared/grpc/unary-call.js';
import type { Clock } from '../../../shared/time/clock.js';

/** Sends batches of jobs to one address. */
export class SubmitStream extends FrameStream<Raw<SubmitJobsRequest>, Answer> {
  constructor(client: Pick<JobServiceClient, 'submitStream' | 'submitJobs'>, clock: Clock) {
    const unary = (request: object, deadline: number): Promise<Answer> =>
      answerOf((answer) => client.submitJobs(request, { deadline }, answer)) as Promise<Answer>;
    super({ open: () => client.submitStream(), unary }, clock);
  }
}
