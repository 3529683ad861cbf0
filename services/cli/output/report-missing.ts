import type { Output } from './output.ts';

/** Warns that an answer lacks the data of some trackers. */
export function reportMissing(missing: readonly string[], output: Output): void {
  if (missing.length === 0) return;
  const [those, know] = missing.length === 1 ? ['the tracker', 'knows'] : ['the trackers', 'know'];
  output.message(
    `this answer is incomplete: it lacks what only ${those} ${missing.join(', ')} ${know}. A gateway asks all trackers, but these did not answer; a tracker answers only for itself`,
  );
}
