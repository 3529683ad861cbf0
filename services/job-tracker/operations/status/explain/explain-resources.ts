import type { WaitCause } from '../../../../../shared/grpc/generated/lts/v1/WaitCause.ts';
import { type Amounts, formatAmount } from '../../../../../shared/job/resources.ts';
import type { NodeResources } from '../../../core/dispatch/node-resources.ts';
import type { Worker } from '../../../core/dispatch/worker.ts';

/** Explains why none of the workers offers what a job needs. They meet the rest of its placement. */
export function whichOfferLacks(needs: Amounts, workers: readonly Worker[]): string {
  const advice = 'start a worker with enough --resources';
  for (const [name, need] of needs) {
    const [largest] = workers.flatMap(({ offer }) => offer.get(name) ?? []).toSorted((a, b) => b.amount - a.amount);
    if (largest === undefined) return `no connected worker that may run the job offers ${name}; ${advice}`;
    if (largest.amount < need)
      return `the job needs ${name}=${formatAmount(need, largest.text)}, the largest offer is ${largest.text}; ${advice}`;
  }
  return `the job needs ${describeNeeds(needs, workers)}, and no single worker offers all of that; ${advice}`;
}

/**
 * Explains why the resources of these workers keep a job waiting. Returns undefined if one of them has room.
 *
 * @param workers workers that offer enough
 */
export function explainResources(
  needs: Amounts,
  workers: readonly Worker[],
  resources: NodeResources,
): WaitCause | undefined {
  const [closest] = workers.toSorted((a, b) => resources.lack(needs, a) - resources.lack(needs, b));
  if (closest === undefined || workers.some((worker) => resources.hasRoom(needs, worker))) return undefined;
  const { nodeId } = closest.identity;
  const claim = resources.lack(needs, closest) === 0 ? resources.claimAgainst(needs, closest) : undefined;
  if (claim !== undefined)
    return {
      reason: 'WAIT_REASON_RESOURCES_CLAIMED',
      message: `node ${nodeId} is kept for run ${claim.runId}, which comes first and needs ${describeNeeds(claim.needs, [closest])}`,
    };
  const used = needs.map(([name]) => {
    const offered = closest.offer.get(name)?.text ?? '';
    return `${name} ${formatAmount(resources.used(nodeId, name), offered)} of ${offered}`;
  });
  const others = workers.length > 1 ? ', and no other node has more room' : '';
  return {
    reason: 'WAIT_REASON_RESOURCES_IN_USE',
    message: `the job needs ${describeNeeds(needs, [closest])}; node ${nodeId} uses ${used.join(', ')}${others}`,
  };
}

function describeNeeds(needs: Amounts, workers: readonly Worker[]): string {
  const sampleOf = (name: string): string => workers.find(({ offer }) => offer.has(name))?.offer.get(name)?.text ?? '';
  return needs.map(([name, need]) => `${name}=${formatAmount(need, sampleOf(name))}`).join(',');
}
