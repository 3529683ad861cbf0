import type {
  AlterOutcome,
  Bounded,
  EndRuns,
  EndRunsOutcome,
  LeftRuns,
} from '../../../services/job-tracker/store/schedule-store.ts';
import { isManual, isRunKey } from '../../../services/job-tracker/store/task-key.ts';
import { advance, cancelIdle, runs } from './changes.ts';
import { type Row, type Tables, taskKey } from './rows.ts';

/** The task whose runs must end, and the reason. */
export interface Stop extends LeftRuns, Bounded {
  partition: number;
  at: number;
}

/** Returns the live runs of a task in the order of arrival. */
export function runsOf(tables: Tables, { nodeGroup, taskId }: { nodeGroup: string; taskId: string }): Row[] {
  return [...tables.live.values()].filter(
    (row) => row.nodeGroup === nodeGroup && row.taskId === taskId && isRunKey(row.key),
  );
}

export function areTooMany(tables: Tables, task: { nodeGroup: string; taskId: string } & Bounded): boolean {
  return task.bound !== undefined && !task.bound.halted && runsOf(tables, task).length > task.bound.max;
}

/** Ends waiting runs, or a part of them. Running ones get no further attempt, or must stop. */
export function stopRuns(tables: Tables, stop: Stop): Pick<AlterOutcome, 'cancelled' | 'running' | 'left'> {
  const all = runsOf(tables, stop);
  const max = stop.bound?.max ?? Infinity;
  const stopped: ReturnType<typeof stopRuns> = { cancelled: [], running: [] };
  for (const row of all) {
    if (isSpared(stop, row)) continue;
    if (!runs(row)) {
      if (all.length <= max) stopped.cancelled.push(endIdle(tables, row, stop));
      continue;
    }
    if (stop.by === 'cancel') row.state = 'CANCELLING';
    else row.last = true;
    stopped.running.push({ id: row.id, seq: row.seq, attempt: row.attempts });
  }
  if (all.length <= max) return stopped;
  const { partition, nodeGroup, taskId, by } = stop;
  tables.left.set(noteOf(stop), { partition, nodeGroup, taskId, by, lastSeq: tables.lastSeq, nextKey: '' });
  const { cancelled, left } = endRuns(tables, { ...stop, kind: 'endRuns', max });
  return { ...stopped, cancelled, ...(left ? { left } : {}) };
}

export function endRuns(tables: Tables, t: EndRuns): EndRunsOutcome {
  const note = tables.left.get(noteOf(t));
  if (note?.partition !== t.partition) return { kind: 'endRuns', cancelled: [], left: false };
  const inOrder = runsOf(tables, t)
    .filter(({ key }) => key >= note.nextKey)
    .sort((a, b) => (a.key < b.key ? -1 : 1));
  const page = inOrder.slice(0, t.max).filter((row) => row.seq <= note.lastSeq && !runs(row) && !isSpared(t, row));
  const cancelled = page.sort((a, b) => a.seq - b.seq).map((row) => endIdle(tables, row, t));
  const next = inOrder[t.max];
  if (next === undefined) tables.left.delete(noteOf(t));
  else note.nextKey = next.key;
  return { kind: 'endRuns', cancelled, left: next !== undefined };
}

function isSpared({ by }: Pick<LeftRuns, 'by'>, { key, kept }: Row): boolean {
  return by === 'suspend' && (isManual(key) || Boolean(kept?.isAsleep || kept?.isHandedOver));
}

function endIdle(tables: Tables, row: Row, { by, at }: LeftRuns & { at: number }): AlterOutcome['cancelled'][number] {
  const as =
    by === 'cancel'
      ? undefined
      : ({ state: 'CANCELLED', message: `cancelled: its schedule was ${by}${by === 'delete' ? 'd' : 'ed'}` } as const);
  const ended = cancelIdle<'ready' | 'waiting'>(tables, row, at, as);
  advance(tables, row, at);
  return ended;
}

function noteOf(left: LeftRuns): string {
  return `${taskKey(left)}\n${left.by}`;
}
