import type { Clock } from '../time/clock.ts';
import { withDeadline } from '../time/deadline.ts';

const othersTimeoutMs = 1_000;

/** Gives the other hosts a short time to answer after the first that accepts writes, since one may be promoted later. */
export async function waitForOtherHosts(answers: Promise<unknown>, clock: Clock): Promise<void> {
  await withDeadline(answers, othersTimeoutMs, 'connecting', clock).catch(() => undefined);
}
