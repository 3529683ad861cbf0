import type { ValuesOf } from '../../../../shared/config/settings.ts';
import type { ChangeWorkflowRequest } from '../../../../shared/grpc/generated/lts/v1/ChangeWorkflowRequest.ts';
import type { WorkflowChange } from '../../../../shared/grpc/generated/lts/v1/WorkflowChange.ts';
import { systemClock } from '../../../../shared/time/clock.ts';
import type { PlanRow } from '../../../../shared/rerun/plan.ts';
import type { ClientCall, ClientHandler } from '../../command.ts';
import type { ExitName } from '../../exit-codes.ts';
import { readInstance } from '../../runs/instances.ts';
import { shortName } from '../../output/output.ts';
import { parseTime } from '../../options/parse-time.ts';
import type { decisionOptions, holdOptions } from './options.ts';
import { printPlan, throwWithPlan } from '../../output/print-plan.ts';

/** lts workflow hold: keeps further steps from starting. */
export const holdWorkflow: ClientHandler<ValuesOf<typeof holdOptions>> = (call) => {
  const { until } = call.options;
  const time = until === undefined ? 0 : parseTime('--until', until, systemClock.now());
  return change(call, { change: 'WORKFLOW_CHANGE_HOLD', until: time });
};

/** Returns the handler of `lts workflow release` or an `lts step` command. */
export function changeWorkflow(
  what: WorkflowChange,
): ClientHandler<{ force?: unknown; nothingUndone?: unknown; dryRun?: unknown }> {
  return (call) =>
    change(
      call,
      {
        change: what,
        step: call.args[1] ?? '',
        force: call.options.force === true,
        nothing_undone: call.options.nothingUndone === true,
      },
      call.options.dryRun === true,
    );
}

/** Returns the handler of `lts step approve` or `lts step reject`. */
export function decideApproval(what: WorkflowChange): ClientHandler<ValuesOf<typeof decisionOptions>> {
  return (call) => change(call, { change: what, step: call.args[1] ?? '', comment: call.options.comment ?? '' });
}

async function change(
  { args: [id = ''], target, output }: ClientCall<unknown>,
  request: ChangeWorkflowRequest,
  isDryRun = false,
): Promise<ExitName> {
  // Requests are routed by group.
  const { job } = await readInstance(target, { instance_id: id, task_id: '', node_group: '' });
  const run = { instance_id: id, node_group: job?.node_group ?? '' };
  const preview = (force = false): Promise<{ plan: PlanRow[] }> =>
    target.call('JobService/PreviewStepRetry', {
      ...run,
      step: request.step ?? '',
      force,
      nothing_undone: request.nothing_undone ?? false,
    });
  const sent = isDryRun ? preview(request.force) : target.call('JobService/ChangeWorkflow', { ...request, ...run });
  const reply = await sent.catch((error: unknown) => {
    if (request.change !== 'WORKFLOW_CHANGE_RUN_STEP') throw error;
    return throwWithPlan(output, error, async () => (await preview(true)).plan);
  });
  printPlan(output, output.isJson ? { ...reply, plan: [] } : reply);
  const outcome = shortName(String(request.change), 'WORKFLOW_CHANGE');
  output.data({ instance_id: id, change: request.change, step: request.step ?? '', plan: reply.plan }, () => ({
    head: ['instance id', 'step', 'change'],
    rows: [[id, request.step ?? '', outcome]],
  }));
  if (isDryRun) output.message('nothing was changed');
  return 'ok';
}
