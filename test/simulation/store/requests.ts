import type { Enroll, EnrollOutcome } from '../../../services/job-tracker/store/schedule-store.ts';
import type { Admit, AdmitOutcome, Outcome } from '../../../services/job-tracker/store/transitions.ts';
import type { Tables } from './rows.ts';

/** Applies a submission and records its request id, unless that is in use. */
export function withRequest(tables: Tables, t: Admit | Enroll, apply: () => AdmitOutcome | EnrollOutcome): Outcome {
  const { request, kind, id, type, createdAt } = t;
  if (request && tables.requests.has(request.key)) return { kind, result: 'refused', message: 'the key is in use' };
  const outcome = apply();
  const first = outcome.result === 'again' ? outcome.first : outcome.result;
  const existingId = 'existingId' in outcome ? outcome.existingId : '';
  if (request && (first === 'accepted' || first === 'replaced' || first === 'duplicate'))
    tables.requests.set(request.key, { ...request, id, type, first, existingId, createdAt });
  return outcome;
}

/** Deletes the old records whose submission is not stored any more. */
export function purgeRequests({ requests, byId, schedules }: Tables, before: number): void {
  for (const { key, id, createdAt } of requests.values())
    if (createdAt < before && !byId.has(id) && ![...schedules.values()].some((each) => each.id === id))
      requests.delete(key);
}
