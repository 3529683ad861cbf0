import type { FailStore } from '../../shared/failstore/fail-store.ts';
import { Scrape } from '../../shared/metrics/scrape.ts';
import type { RelayState } from './transactional/outbox-relay.ts';
import type { ClientDeps } from './wire-client.ts';
import { failStoreProblems } from './unsent/old-entries.ts';

/** Returns the metrics of a gateway or a client in the text format of Prometheus. */
export function clientMetrics({
  submitter,
  unsentJobs,
  clock,
  relays,
}: Pick<ClientDeps, 'relays' | 'submitter' | 'unsentJobs' | 'clock'>): string {
  const scrape = new Scrape();
  for (const [outcome, count] of submitter.outcomes)
    scrape.add('lts_client_submits_total', [outcome.replace('SUBMIT_OUTCOME_', '').toLowerCase()], count);
  if (unsentJobs !== undefined) addFailStore(scrape, unsentJobs.store, clock.now());
  addOutboxes(scrape, relays.states());
  return scrape.text();
}

export function addOutboxes(scrape: Scrape, states: readonly RelayState[]): void {
  for (const { waiting, refused, isFailing } of states) {
    scrape.add('lts_outbox_rows', ['waiting'], waiting);
    scrape.add('lts_outbox_rows', ['refused'], refused);
    scrape.add('lts_outbox_failing', [], isFailing);
  }
  if (states.length > 0)
    scrape.add('lts_outbox_oldest_age_seconds', [], Math.max(...states.map((each) => each.oldestAgeMs)) / 1_000);
}

function addFailStore(scrape: Scrape, store: FailStore, now: number): void {
  const { entries, dead, bytes } = store.counts;
  scrape.add('lts_failstore_entries', ['pending'], entries - dead);
  scrape.add('lts_failstore_entries', ['dead'], dead);
  scrape.add('lts_failstore_bytes', [], bytes);
  try {
    const storedAt = entries > dead ? store.pending(0, 1)[0]?.storedAt : undefined;
    scrape.add('lts_failstore_oldest_age_seconds', [], Math.max(0, now - (storedAt ?? now)) / 1_000);
    for (const { kind = '', severity = '' } of failStoreProblems(store, now))
      scrape.add('lts_problem', [kind, '', severity], 1);
  } catch {
    // The age is unknown while the file is closed or unreadable. The other series are still true.
  }
}
