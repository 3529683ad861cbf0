import type { Identity } from '../../../shared/access/access-folder.ts';
import {
  authorityExpiry,
  type Certificate,
  makeAuthority,
  makeServerCertificate,
  renewAuthority,
} from '../../../shared/access/authority.ts';
import type { CatalogStore } from '../store/catalog/catalog-store.ts';
import { authorityEntry } from '../store/rewinds.ts';

const dayMs = 86_400_000;
const [authorityValidMs, certificateValidMs] = [3_650 * dayMs, 30 * dayMs];

/** The certificate of a replica with its key, and the certificate of the authority. They are never written to disk. */
export interface ReplicaCertificates extends Identity {
  ca: Buffer;
  madeAt: number;
}

type Catalog = Pick<CatalogStore, 'findEntry' | 'putEntry'>;

/** Returns `before`, or new certificates once a day and when the store has another authority. Rejects if the store fails. */
export async function currentCertificates(
  catalog: Catalog,
  now: number,
  before?: ReplicaCertificates,
): Promise<ReplicaCertificates> {
  const authority = await keepAuthority(catalog, now);
  const ca = Buffer.from(authority.certificate);
  if (before?.ca.equals(ca) && Math.abs(now - before.madeAt) < dayMs) return before;
  const { certificate, key } = await makeServerCertificate(authority, [], now, certificateValidMs);
  return { ca, cert: Buffer.from(certificate), key: Buffer.from(key), madeAt: now };
}

/** Returns the authority of the store. Creates a missing one, and extends it after half of its time. */
async function keepAuthority(catalog: Catalog, now: number): Promise<Certificate> {
  const row = await catalog.findEntry(authorityEntry.kind, authorityEntry.name);
  const stored = row && (JSON.parse(row.body) as Certificate);
  if (stored && authorityExpiry(stored) - now > authorityValidMs / 2) return stored;
  const made = await (stored ? renewAuthority(stored, now, authorityValidMs) : makeAuthority(now, authorityValidMs));
  const next = { ...authorityEntry, revision: (row?.revision ?? 0) + 1, changedAt: now, body: JSON.stringify(made) };
  return (await catalog.putEntry(next, null)) ? made : keepAuthority(catalog, now);
}
