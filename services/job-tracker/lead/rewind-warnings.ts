import type { CatalogStore } from '../store/catalog-store.js';
import { rewindEntry, rewindRecordOf } from '../store/rewinds.js';
import type { StoreWarning } from '../store/store-health.js';

/** Returns a warning for each loss of commits that nobody has acknowledged. Rejects if the store fails. */
export async function rewindWarnings(catalog: CatalogStore): Promise<(StoreWarning & { subject: string })[]> {
  const { losses } = rewindRecordOf(await catalog.findEntry(rewindEntry.kind, rewindEntry.name));
  return losses.map(({ noticedAt, lastCommitAt, isCertain }) => {
    const [last, noticed] = [new Date(lastCommitAt).toISOString(), new Date(noticedAt).toISOString()];
    const state = lastCommitAt === 0 ? 'no commit has survived' : `the last surviving commit is of ${last}`;
    const loss = `changes up to ${noticed} ${isCertain ? 'are' : 'may be'} lost: jobs can be missing or run again, also cancelled ones`;
    const message = `${state}, and ${loss}. Check them, then run: lts store acknowledge`;
    return { reason: 'STORE_REWOUND', subject: noticed, message };
  });
}
