import type { WaitCause } from '../../../../../shared/grpc/generated/lts/v1/WaitCause.ts';
import { roughDuration } from '../../../../../shared/time/duration.ts';
import type { GroupWorkers } from '../../../core/dispatch/group-workers.ts';
import { maxSeparationMs } from '../../../core/dispatch/separation.ts';
import { type LossRisk, riskOf } from '../../../core/queue/loss-risk.ts';
import type { ReadyRow } from '../../../store/queue-rows.ts';

const rules: Record<LossRisk, string> = {
  lastChance:
    'it was lost with its worker and another loss would end it, so it is kept apart from runs that were lost or must not be',
  suspect: 'it was lost with its worker, so it is kept apart from runs that another loss would end',
  fragile: 'a loss would end it, so it is kept apart from runs that may have crashed their workers',
};

/** Explains why a row aside waits. Returns undefined if no other run keeps it from a worker. */
export function explainSeparation(row: ReadyRow | undefined, workers: GroupWorkers): WaitCause | undefined {
  const risk = row && riskOf(row);
  if (row === undefined || risk === undefined) return undefined;
  const { separation } = workers;
  for (const worker of workers.candidates(row)) {
    const [running] = separation.obstacles(risk, worker);
    const claimant = separation.claimOn(worker);
    if (running === undefined && (claimant === undefined || claimant === row.id)) continue;
    const example = running === undefined ? `is kept for run ${claimant}` : `has run ${running.id}`;
    return {
      reason: 'WAIT_REASON_KEPT_APART',
      message: `${rules[risk]}: node ${worker.identity.nodeId} ${example}; each such run holds its node for at most ${roughDuration(maxSeparationMs)}, and more workers shorten the wait`,
    };
  }
  return undefined;
}
