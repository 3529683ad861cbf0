/** The styles of `runParts`, for the harness of `waits/table.ts`. Each is right under every fault, without a warning. */
import type { Row } from '../waits/table.js';

const right = (...more: string[]): Row => ({ verdicts: '....', more, warning: false });
const total = right('total 3');
const receipts = right('receipt ann', 'receipt bob', 'receipt cy');

export const rows = {
  replaysAll: right(),
  givesOpen: total,
  marksAsTaken: total,
  skipsPhase: receipts,
  savesAndSums: total,
  savesCursor: right(),
  sleeps: receipts,
  branches: total,
  partsOfParts: total,
  durable: total,
  stampsPayloads: right(),
  movesToBatches: total,
} satisfies Record<string, Row>;
