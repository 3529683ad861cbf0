import { partsTask } from '../../services/job-tracker/store/task-key.js';
import type { TaskFacts } from '../../services/task-tracker/run/run.js';
import type { Job__Output } from '../../shared/grpc/generated/lts/v1/Job.js';
import type { SubmitJobsResponse__Output } from '../../shared/grpc/generated/lts/v1/SubmitJobsResponse.js';
import { encodeJob } from '../../shared/grpc/codecs/job-codec.js';
import { methods } from './network/methods.js';
import { Random } from './random.js';
import type { Process } from './scheduler.js';
import type { World } from './world.js';

const callMs = 2_000;
const pauseMs = 300;

/** How many parts the run of a job adds. Follows from its id, so that each attempt adds the same ones. */
export function partCount(id: string): number {
  // Ids of jobs have a count in this place, those of parts a hash.
  if (id.slice(15, 17) !== '00') return 0;
  const random = new Random(Number.parseInt(id.slice(-8), 16) + 1);
  return random.chance(0.12) ? random.int(1, 4) : 0;
}

/** Adds the parts of a run, as a worker in any language does: again and again, until they are taken or the attempt is over. */
export function addParts(
  world: World,
  process: Process,
  ownerOf: () => string | undefined,
  { instanceId, fencingToken }: TaskFacts,
  { node_group: nodeGroup }: Job__Output,
  count: number,
): void {
  const parent = { instance_id: instanceId, fencing_token: fencingToken };
  const jobs = Array.from({ length: count }, (_, i) =>
    encodeJob({ task_id: `part-${i}`, node_group: nodeGroup, type: ['', 'mail'][i % 2] ?? '', parent }),
  );
  const send = (): void => {
    const again = (): void => void world.scheduler.after(pauseMs, 'add parts again', send, process);
    const address = ownerOf();
    if (address === undefined) return again();
    world.network.unary(process, address, methods.submitJobs, { jobs }, callMs, (error, response) => {
      const { results = [] } = (response ?? {}) as Partial<SubmitJobsResponse__Output>;
      if (error !== null && error !== undefined) return again();
      for (const { instance_id: id, outcome } of results)
        if (outcome === 'SUBMIT_OUTCOME_ACCEPTED')
          world.history.answered(id, outcome, { atMostOnce: false, needFeedback: false });
      const isOver = results.some(({ reason }) => reason === 'PARENT_OVER');
      if (!isOver && results.some(({ outcome }) => outcome !== 'SUBMIT_OUTCOME_ACCEPTED')) again();
    });
  };
  send();
}

/** Whether all parts were added and have ended. */
export function haveEnded({ db }: World, instanceId: string, count: number): boolean {
  const parts = [...db.tables.rows.values()].filter(({ taskId }) => taskId === partsTask(instanceId));
  return parts.length === count && parts.every(({ endedAt }) => endedAt > 0);
}
