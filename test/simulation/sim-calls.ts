import { isTransient, type OwnerCalls } from '../../services/task-tracker/parts/owner-calls.ts';
import type { StepNews } from '../../services/task-tracker/parts/step-news.ts';
import { fromGrpcError } from '../../shared/errors/grpc-status.ts';
import type { LtsError } from '../../shared/errors/lts-error.ts';
import { decodeJob } from '../../shared/grpc/codecs/job-codec.ts';
import type { SubmitJobsResponse__Output } from '../../shared/grpc/generated/lts/v1/SubmitJobsResponse.ts';
import type { UnaryName } from '../../shared/grpc/methods.ts';
import { unaryMethod } from './network/methods.ts';
import type { NodeClock } from './node-clock.ts';
import type { Process } from './scheduler.ts';
import type { World } from './world.ts';

const callMs = 2_000;
const pauseMs = 300;

/** The calls that the worker library needs to run parts, shards and workflows. */
export interface Surroundings {
  world: World;
  process: Process;
  clock: NodeClock;
  /** The reports of trackers to the worker's workflows. */
  news: StepNews;
  ownerOf: () => string | undefined;
}

/** Calls the owner of a group over the simulated network, as `OwnerCalls` does over a real one. */
export function ownerCalls(around: Surroundings): OwnerCalls {
  const { world, process, clock, news, ownerOf } = around;
  let owner: string | undefined;
  const call = async (
    signal: AbortSignal,
    name: UnaryName,
    request: object,
    check?: (response: unknown) => void,
  ): Promise<unknown> => {
    for (;;) {
      signal.throwIfAborted();
      const address = owner ?? ownerOf();
      try {
        if (address !== undefined)
          return await new Promise((resolve, reject) =>
            world.network.unary(process, address, unaryMethod(name), request, callMs, (error, response) => {
              if (response === undefined) return reject(fromGrpcError(error));
              if (name === 'JobService/SubmitJobs') recordParts(world, response as SubmitJobsResponse__Output);
              try {
                check?.(response);
                resolve(response);
              } catch (refusal) {
                reject(refusal as Error);
              }
            }),
          );
      } catch (error) {
        const failure = error as LtsError;
        if (!isTransient(failure.reason)) throw error;
        owner = failure.owner || undefined;
      }
      await clock.sleep(pauseMs, signal);
    }
  };
  const elsewhere = (): OwnerCalls => ownerCalls(around);
  return { clock, call, news, elsewhere, proxies: 0, close: () => Promise.resolve() } as unknown as OwnerCalls;
}

/** Checks the limit of the run to which this part was just added. */
function checkMaxParallel({ db: { tables }, history }: World, partId: string): void {
  const run = tables.byId.get(tables.byId.get(partId)?.policy.parent ?? '');
  if (run === undefined) return;
  const { sharding, workflow } = decodeJob(run.job);
  const items = workflow?.steps.find(({ for_each: each }) => each?.step === '')?.for_each;
  const limit = (sharding ?? items ?? workflow)?.max_parallel ?? 0;
  if (limit === 0) return;
  const live = [...tables.rows.values()].filter(({ policy, endedAt }) => policy.parent === run.id && endedAt === 0);
  if (live.length > limit)
    history.violate(0, `run ${run.id} has ${live.length} live parts, with max_parallel ${limit}`);
}

/** An accepted part is a promise like any accepted job. */
function recordParts(world: World, { results }: SubmitJobsResponse__Output): void {
  const { history } = world;
  checkMaxParallel(world, results[0]?.instance_id ?? '');
  for (const { instance_id: id, outcome } of results)
    if (outcome === 'SUBMIT_OUTCOME_ACCEPTED')
      history.answered(id, outcome, { atMostOnce: false, needFeedback: false });
}
