import { X509Certificate } from 'node:crypto';
import { expect, it } from 'vitest';
import type { CatalogRow } from '../store/catalog/catalog-store.ts';
import { currentCertificates } from './replica-certificates.ts';

const dayMs = 86_400_000;

it('replicas agree on one authority, and renew it and their certificates so that the others still accept them', async () => {
  let row: CatalogRow | undefined;
  const catalog = {
    findEntry: async () => row,
    putEntry: async (next: CatalogRow) => next.revision === (row?.revision ?? 0) + 1 && Boolean((row = next)),
  };
  const start = Date.UTC(2030, 0);
  const [a, b] = await Promise.all([currentCertificates(catalog, start), currentCertificates(catalog, start)]);
  expect(a.ca).toEqual(b.ca);
  expect(await currentCertificates(catalog, start + 60_000, a)).toBe(a);
  for (const days of [2, 2_000, 4_000]) {
    const now = start + days * dayMs;
    const { cert, ca } = await currentCertificates(catalog, now, a);
    for (const each of [cert, ca])
      expect(Date.parse(new X509Certificate(each).validTo)).toBeGreaterThan(now + 29 * dayMs);
    expect(new X509Certificate(cert).verify(new X509Certificate(b.ca).publicKey)).toBe(true);
  }
});
