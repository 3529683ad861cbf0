import { encodeJob } from '../../shared/grpc/codecs/job-codec.ts';
import type { RunPlan, SimJob } from './jobs.ts';
import type { Random } from './random.ts';
import type { World } from './world.ts';

/** Time in which the workers get through a burst, and in which its faults and cancels come. */
const burstMs = 400;

/**
 * Submits bursts of short jobs, so that tasks are sent ahead. Some take long, which makes the tasks behind them go back.
 *
 * @param strike causes a fault
 */
export function startShortJobs(world: World, strike: () => void): void {
  const { scheduler, settings } = world;
  const random = world.random.fork();
  const burst = (): void => {
    if (scheduler.now >= settings.loadUntilMs) return;
    const [client, group] = [random.pick(world.clients), random.pick(world.groups)];
    const jobs = Array.from({ length: random.int(60, 150) }, () => makeShortJob(random, client.newId(), group));
    client.submit(...jobs);
    for (let left = 4; left > 0; left--)
      scheduler.after(random.between(0, burstMs), 'cancel in a burst', () => client.cancel(random.pick(jobs)));
    if (random.chance(0.7)) scheduler.after(random.between(0, burstMs), 'fault in a burst', strike);
    scheduler.after(random.between(0, 20_000), 'burst', burst);
  };
  scheduler.after(random.between(1_000, 5_000), 'burst', burst);
}

function makeShortJob(random: Random, id: string, nodeGroup: string): SimJob {
  const atMostOnce = random.chance(0.02);
  const taskId = random.chance(0.05) ? `short-${random.int(1, 3)}` : `own-${id}`;
  const bytes = encodeJob({
    instance_id: id,
    task_id: taskId,
    node_group: nodeGroup,
    type: 'short',
    // They pass the backlog of the other jobs.
    priority: 0,
    max_retry_times: atMostOnce ? 0 : 1,
    retry_policy: { law: 'RETRY_LAW_FIXED', delay: 20 },
    replace_on_exist: random.chance(0.3),
    on_worker_loss: atMostOnce ? 'ON_WORKER_LOSS_FAIL' : 'ON_WORKER_LOSS_REQUEUE',
  });
  const plan: RunPlan = {
    durationMs: random.chance(0.02) ? 150 : random.between(0, 6),
    outcome: random.chance(0.05) ? 'EXCEPTION' : 'SUCCESS',
    retryInMs: 0,
    stubborn: random.chance(0.35),
  };
  return { id, taskId, nodeGroup, bytes, atMostOnce, needFeedback: false, plans: [plan], hasNoParts: true };
}
