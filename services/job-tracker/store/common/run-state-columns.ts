import { maxSignals, maxStateBytes } from '../../../../shared/job/run-state.ts';
import type { RunState, Signal, SignalOutcome } from '../run-state-store.ts';

/** The state of a run as stored. The signals are a JSON object. */
export interface RunStateColumns {
  checkpoint?: string | null | undefined;
  signals?: string | null | undefined;
}

/** Returns the member for an outcome or a row. It is missing if the run has neither a checkpoint nor signals. */
export function runStateOf({ checkpoint, signals }: RunStateColumns = {}): { runState?: RunState } {
  if (!checkpoint && !signals) return {};
  return { runState: { checkpoint: checkpoint ?? '', signals: JSON.parse(signals ?? '{}') as RunState['signals'] } };
}

/** Returns the outcome of a signal that a run with these signals does not store. PostgreSQL has the same in signal.sql. */
export function signalRefusal(t: Signal, signals: RunState['signals'], isNotDue: boolean): SignalOutcome | undefined {
  if (Object.hasOwn(signals, t.name)) return { kind: 'signal', result: 'known', value: signals[t.name] };
  if (t.endsWait && !isNotDue) return { kind: 'signal', result: 'refused' };
  const values = [...Object.values(signals), t.value];
  const isFull = values.length > maxSignals || Buffer.byteLength(values.join('')) > maxStateBytes;
  return isFull ? { kind: 'signal', result: 'full' } : undefined;
}

/** Returns the columns for a state. */
export function runStateColumns({ checkpoint, signals }: RunState): Record<keyof RunStateColumns, string | null> {
  return { checkpoint: checkpoint || null, signals: Object.keys(signals).length > 0 ? JSON.stringify(signals) : null };
}
