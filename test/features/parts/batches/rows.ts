/** The styles of `runParts`, for the harness of `table.ts`. Each is right under every fault, without a warning. */
import type { Row } from './table.ts';

const total = ['total 3'];
const receipts = ['receipt ann', 'receipt bob', 'receipt cy'];

export const rows = {
  replaysAll: [],
  givesOpen: total,
  marksAsTaken: total,
  skipsPhase: receipts,
  savesAndSums: total,
  savesCursor: [],
  sleeps: receipts,
  branches: total,
  partsOfParts: total,
  durable: total,
  stampsPayloads: [],
  movesToBatches: total,
} satisfies Record<string, Row>;
