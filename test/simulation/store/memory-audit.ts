import { type AuditFilter, type AuditRow, maxListedTasks } from '../../../services/job-tracker/store/audit-store.ts';
import { isChosen } from '../../../services/job-tracker/store/group-choice.ts';
import type { Revocation } from '../../../shared/access/tokens/revocations.ts';

/** Records of changes and revoked tokens, in memory. */
export class MemoryAudit {
  #rows: AuditRow[] = [];
  #revocations: Revocation[] = [];
  #last = 0;

  appendAudit(rows: readonly Omit<AuditRow, 'seq'>[]): void {
    this.#rows.push(...rows.map((row) => ({ ...row, seq: ++this.#last })));
  }

  listAudit({ before = Number.POSITIVE_INFINITY, limit, from, until, nodeGroup, target, ...texts }: AuditFilter): {
    rows: AuditRow[];
    nextBefore: number | undefined;
  } {
    const rows = this.#rows
      .filter(
        (row) =>
          isChosen(row.nodeGroup, nodeGroup) && row.seq < before && row.at >= from && (until === 0 || row.at < until),
      )
      .filter((row) => Object.entries(texts).every(([name, text]) => text === '' || row[name as 'caller'] === text))
      .filter((row) => target === '' || row.target === target || row.taskIds.includes(target))
      .toReversed()
      .slice(0, limit)
      .map((row) => ({ ...row, taskIds: row.taskIds.slice(0, maxListedTasks) }));
    return { rows, nextBefore: rows.length === limit ? rows.at(-1)?.seq : undefined };
  }

  forgetAudit(before: number, keep: number): number {
    const kept = this.#rows.filter(({ at, seq }) => at >= before && seq > this.#last - keep);
    const forgotten = this.#rows.length - kept.length;
    this.#rows = kept;
    return forgotten;
  }

  revoke(revocation: Revocation): void {
    const isOther = ({ name, tokenId }: Revocation): boolean =>
      name !== revocation.name || tokenId !== revocation.tokenId;
    this.#revocations = [revocation, ...this.#revocations.filter(isOther)];
  }

  listRevocations(): Revocation[] {
    return this.#revocations.toSorted((a, b) => b.revokedAt - a.revokedAt);
  }
}
