/** The rules and limits that the workers declare, and their check at every start of an effect. */
import type { JobTypeLimits } from '../../services/task-tracker/job-type.ts';
import { minuteMs } from '../harness/played/stage.ts';
import type { Entry } from './ledger.ts';

/** Longer than an effect, so that the rate matters. */
const partIntervalMs = 1.5 * minuteMs;

/** The limits of an application that has any. They apply in each group. */
export const typeLimits: Readonly<Record<string, JobTypeLimits>> = {
  lines: { max_running: 2 },
  steps: { max_running: 1 },
  part: { max_running: 1, starts_per_second: 1_000 / partIntervalMs },
};

/** The limits that count an effect. */
export interface CountedBy {
  /** Group and type, if the type has limits. */
  type?: { group: string; name: string; at: number } | undefined;
  /** A batch in which one part may run at a time. */
  batch?: string | undefined;
}

export function* limitViolations(entries: readonly Entry[]): Generator<string> {
  const running = new Map<string, CountedBy>();
  const lastPartAt = new Map<string, number>();
  for (const { kind, subject, countedBy = {} } of entries) {
    if (kind === 'done' || kind === 'killed') running.delete(subject);
    if (kind !== 'began') continue;
    const { type, batch } = countedBy;
    const others = [...running.values()];
    running.set(subject, countedBy);
    if (batch && others.some((other) => other.batch === batch)) yield `max_parallel: ${subject}`;
    if (type === undefined) continue;
    const alike = others.filter((other) => other.type?.group === type.group && other.type.name === type.name);
    if (alike.length >= (typeLimits[type.name]?.max_running ?? Infinity)) yield `type limit: ${subject}`;
    if (type.name !== 'part') continue;
    if (type.at - (lastPartAt.get(type.group) ?? -Infinity) < partIntervalMs) yield `type rate: ${subject}`;
    lastPartAt.set(type.group, type.at);
  }
}
