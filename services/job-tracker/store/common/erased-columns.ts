/** The columns of an erased run in both stores. They keep what decides whether its work may run again. */
import { withoutMarkLines } from '../../../../shared/workflow/replay-mark.ts';
import { erasedJob } from './erased-job.ts';
import { policyOf, policyText } from './policy-text.ts';

/** Number of runs that one transaction erases. Their jobs are in memory together. */
export const erasedPerStep = 50;
/** Number of arrivals that one call of `listDuplicates` reads. */
export const arrivalsPerPage = 5_000;

export interface ContentColumns {
  job: Buffer;
  policy: string | null;
  checkpoint: string | null;
}

/** Returns the new values. A checkpoint still shows that work was saved, and keeps its marks. */
export function erasedColumns<Row extends ContentColumns>(row: Row): Row {
  const saved = withoutMarkLines(row.checkpoint ?? '');
  const erased = {
    limitKey: undefined,
    placement: undefined,
    marks: undefined,
    titled: undefined,
    erased: true,
  } as const;
  return {
    ...row,
    job: erasedJob(row.job),
    policy: policyText({ ...policyOf(row.policy), ...erased }),
    checkpoint: saved ? `"erased"${row.checkpoint?.slice(saved.length)}` : row.checkpoint,
  };
}
