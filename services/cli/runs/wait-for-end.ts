import { LtsError } from '../../../shared/errors/lts-error.ts';
import type { Instance__Output } from '../../../shared/grpc/generated/lts/v1/Instance.ts';
import type { Job } from '../../../shared/grpc/generated/lts/v1/Job.ts';
import { type Clock, systemClock } from '../../../shared/time/clock.ts';
import type { ExitName } from '../exit-codes.ts';
import { hasEnded, readInstance, stateOf } from './instances.ts';
import type { Output } from '../output/output.ts';
import type { Target } from '../target.ts';
import { isNotForwardedYet, storedMessage, WaitReporter } from './wait-reporter.ts';

const firstPollMs = 50;
const maxPollMs = 1_000;

/**
 * Waits until all jobs have ended and prints them. Meanwhile it reports what delays them. A temporary outage of the
 * server does not end the wait.
 */
export async function waitForEnd(
  ids: readonly string[],
  timeoutMs: number,
  target: Target,
  output: Output,
  stored: ReadonlyMap<string, Job> = new Map(),
  clock: Clock = systemClock,
): Promise<ExitName> {
  const until = clock.monotonic() + timeoutMs;
  const ended: Instance__Output[] = [];
  const reporter = new WaitReporter(target, output, clock, new Set(stored.keys()));
  for (const id of ids) ended.push(await waitForOne(id, until, target, reporter, stored.get(id), clock));
  output.data(ended.length === 1 ? ended[0] : ended, () => ({
    head: ['instance id', 'task id', 'state', 'attempts', 'message'],
    rows: ended.map((instance) => [
      instance.instance_id,
      instance.job?.task_id ?? '',
      stateOf(instance),
      instance.attempt,
      instance.message,
    ]),
  }));
  return ended.every((instance) => instance.state === 'INSTANCE_STATE_SUCCEEDED') ? 'ok' : 'failed';
}

async function waitForOne(
  sentId: string,
  until: number,
  target: Target,
  reporter: WaitReporter,
  stored: Job | undefined,
  clock: Clock,
): Promise<Instance__Output> {
  let last = 'its state is not known';
  let [id, group] = [sentId, ''];
  // The id of a stored job with a request id is provisional.
  const byRequest = stored?.request_id && { request_id: stored.request_id, node_group: stored.node_group ?? '' };
  for (let pauseMs = firstPollMs; ; pauseMs = Math.min(pauseMs * 2, maxPollMs)) {
    // The tracker holds the call for the pause, and answers as soon as the run ends. The reports come in between.
    const nextAt = Math.min(clock.monotonic() + pauseMs, until);
    try {
      const wait = Math.max(0, Math.ceil(nextAt - clock.monotonic()));
      const instance = await readInstance(target, {
        instance_id: id,
        task_id: '',
        node_group: group,
        wait,
        ...byRequest,
      });
      if (hasEnded(instance)) return instance;
      [id, group] = [instance.instance_id, instance.job?.node_group ?? ''];
      last = `it is ${stateOf(instance)}; see: lts job explain ${id}`;
      if (instance.state === 'INSTANCE_STATE_WAITING' || instance.state === 'INSTANCE_STATE_READY')
        await reporter.poll(id, group, instance.attempt);
      else if (instance.job?.workflow) await reporter.pollSteps(id);
    } catch (error) {
      // Other errors are transient: the gateway has not forwarded the job yet, or the owner is changing.
      if (
        !(error instanceof LtsError) ||
        error.reason === 'INTERNAL' ||
        error.reason === 'DUPLICATE_IGNORED' ||
        error.reason === 'OLDER_TRACKER' ||
        error.reason === 'INVALID_ARGUMENT'
      )
        throw error;
      last = stored && isNotForwardedYet(error) ? storedMessage : error.message;
      await reporter.poll(id, '');
    }
    const leftMs = until - clock.monotonic();
    if (leftMs <= 0) throw new LtsError('DEADLINE_PASSED', `${id} has not ended within --wait-timeout: ${last}`);
    if (clock.monotonic() < nextAt) await clock.sleep(nextAt - clock.monotonic());
  }
}
