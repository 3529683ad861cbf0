/*
 * The stored mark of a run whose runner has used the results of a replayed wait, and has not confirmed the replay yet
 * (`task-tracker/parts/frozen-wait/replayed-waits.ts`). It is a line of the checkpoint, like the hook mark, which may follow it.
 */
import { withoutHookMark } from '../shards/hook-mark.js';

const markPattern = /\nlts\.replay (\d+)$/;

/** @param phase the wait number of the parts that confirm the replay, or 0 for no mark */
export function replayMarkText(phase: number): string {
  return phase > 0 ? `\nlts.replay ${phase}` : '';
}

/** Returns the phase in the mark of a stored checkpoint, or 0. */
export function unconfirmedPhaseIn(checkpoint: string): number {
  return Number(markPattern.exec(withoutHookMark(checkpoint))?.[1] ?? 0);
}

/** Returns the runner's own value of a stored checkpoint. */
export function withoutMarks(checkpoint: string): string {
  return withoutHookMark(checkpoint).replace(markPattern, '');
}
