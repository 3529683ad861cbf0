import { invalidField } from '../../../../shared/errors/lts-error.ts';
import { quoted } from '../../../../shared/errors/quoted.ts';
import type { RetryJobsRequest__Output } from '../../../../shared/grpc/generated/lts/v1/RetryJobsRequest.ts';
import { isFinal, type FinalState } from '../../store/instance-state.ts';
import type { InstanceFilter } from '../../store/status-store.ts';

/** Fields by which requests choose ended runs. */
export type EndedRuns = Pick<
  RetryJobsRequest__Output,
  'task_id' | 'type' | 'task_tracker' | 'states' | 'ended_from' | 'ended_before'
>;

const badStates: readonly FinalState[] = ['FAILED', 'LOST'];

/** Returns the filter for the ended runs that a request selects. Throws INVALID_ARGUMENT. */
export function endedFilter(request: EndedRuns): Omit<InstanceFilter, 'nodeGroup' | 'before' | 'limit'> {
  const { ended_from: from, ended_before: until } = request;
  if (from < 0 || until < 0 || (until > 0 && until <= from))
    throw invalidField(
      'ended_from',
      `ended_from is ${from} and ended_before ${until}; use milliseconds since 1970, the later one in ended_before, or 0`,
    );
  const states = request.states.map((name) => {
    const state = String(name).replace('INSTANCE_STATE_', '');
    if (isFinal(state)) return state;
    throw invalidField('states', `states has ${quoted(state)}; use states of jobs that have ended`);
  });
  return {
    taskId: request.task_id,
    type: request.type,
    worker: request.task_tracker,
    states: states.length === 0 ? badStates : states,
    ...(from === 0 ? {} : { from }),
    ...(until === 0 ? {} : { until }),
  };
}
