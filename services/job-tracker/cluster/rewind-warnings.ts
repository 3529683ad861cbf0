import type { CatalogStore } from '../store/catalog/catalog-store.ts';
import { rewindEntry, rewindRecordOf, subjectOf } from '../store/rewinds.ts';
import type { StoreWarning } from '../store/store-health.ts';

const howToEnd =
  'Acknowledge this in the console, or give the store settings of a JobTracker to: lts store acknowledge';

/** Returns a warning for each loss of commits that nobody has acknowledged. Rejects if the store fails. */
export async function rewindWarnings(catalog: CatalogStore): Promise<(StoreWarning & { subject: string })[]> {
  const { losses } = rewindRecordOf(await catalog.findEntry(rewindEntry.kind, rewindEntry.name));
  return losses.map((each) => {
    const { lastCommitAt, isCertain, isRoutine } = each;
    const [last, noticed] = [new Date(lastCommitAt).toISOString(), subjectOf(each)];
    if (isRoutine) {
      const message = `all JobTrackers had stopped cleanly, and the last commit was at ${last}. Nothing is lost unless one ran after that. ${howToEnd}`;
      return { reason: 'STORE_MOVED', subject: noticed, message };
    }
    const state = lastCommitAt === 0 ? 'no commit has survived' : `the last surviving commit was at ${last}`;
    const loss = `changes up to ${noticed} ${isCertain ? 'are' : 'may be'} lost: jobs can be missing or run again, including cancelled ones`;
    const message = `${state}, and ${loss}. Check them. ${howToEnd}`;
    return { reason: 'STORE_REWOUND', subject: noticed, message };
  });
}
