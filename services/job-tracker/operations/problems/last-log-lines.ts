/*
 * Adds the age of its last log line to a problem about a long run. The text of the line stays out, because problems and
 * notices reach people without the role `inspect`. The age is read from the store, so it is right after a takeover too.
 */
import type { Clock } from '../../../../shared/time/clock.ts';
import type { Execution, OwnedGroups } from '../../core/queue/owned-groups.ts';
import type { WithStatus } from '../../store/status-store.ts';
import type { Finding } from './problem.ts';

export interface LastLogLinesDeps {
  store: WithStatus<'listLogs' | 'lastLogLine'>;
  groups: Pick<OwnedGroups, 'executions'>;
  stallMs: number;
  clock: Clock;
}

const kindsOfLongRuns: readonly string[] = ['TASK_BLOCKED', 'KEY_BLOCKED', 'RUN_STALLED', 'RUNS_LONG'];
/** Maximum number of attempts whose logs are read for one problem. */
const maxAttempts = 5;

export class LastLogLines {
  readonly #deps: LastLogLinesDeps;
  /** The time of each attempt's last line, or 0, and when that was read. */
  readonly #known = new WeakMap<Execution, { at: number; readAt: number }>();

  constructor(deps: LastLogLinesDeps) {
    this.#deps = deps;
  }

  /** @param hasStalled whether all running attempts of a group have stalled, and so are the cause of its backlog */
  async addTo(findings: readonly Finding[], hasStalled: (group: string) => boolean): Promise<Finding[]> {
    const result: Finding[] = [];
    for (const finding of findings) {
      const attempts = this.#attemptsOf(finding, hasStalled);
      result.push(attempts.length === 0 ? finding : await this.#withAge(finding, attempts));
    }
    return result;
  }

  #attemptsOf(
    { kind, node_group: group = '', instance_id: id = '', check }: Finding,
    hasStalled: (group: string) => boolean,
  ): Execution[] {
    const { executions } = this.#deps.groups;
    if (kind === 'BACKLOG_OLD')
      return hasStalled(group) ? [...executions.values()].filter(({ nodeGroup }) => nodeGroup === group) : [];
    // A key behind a run that keeps failing is no matter of speed.
    const run = kindsOfLongRuns.includes(kind) && !check?.startsWith('retries ') && executions.get(id);
    if (!run) return [];
    const isWithin = (part: Execution | undefined): boolean =>
      part !== undefined && (part === run || isWithin(executions.get(part.policy.parent ?? '')));
    return run.waitsForParts ? [...executions.values()].filter(isWithin) : [run];
  }

  async #withAge(finding: Finding, attempts: readonly Execution[]): Promise<Finding> {
    const { clock, stallMs } = this.#deps;
    const { last_log_minutes: _minutes, slow: _slow, ...values } = finding.values ?? {};
    const newest = attempts.toSorted((a, b) => (b.loggedAt ?? 0) - (a.loggedAt ?? 0)).slice(0, maxAttempts);
    const at = Math.max(...(await Promise.all(newest.map((attempt) => this.#lastLineAt(attempt)))));
    if (at === 0) return { ...finding, values };
    const ageMs = Math.max(clock.now() - at, 0);
    const ranMs = clock.now() - Math.min(...newest.map(({ assignedAt }) => assignedAt));
    // A run that has logged only at its start does not count as one that still logs.
    const isSlow = ageMs < Math.min(stallMs / 5, ranMs / 2);
    const age = { last_log_minutes: String(Math.floor(ageMs / 60_000)), ...(isSlow && { slow: 'true' }) };
    return { ...finding, values: { ...values, ...age } };
  }

  async #lastLineAt(execution: Execution): Promise<number> {
    const { store, clock, stallMs } = this.#deps;
    const known = this.#known.get(execution);
    if (known && clock.monotonic() - known.readAt < stallMs / 40) return known.at;
    const { id, attempt } = execution;
    const beforeLast = await store.status.lastLogLine(id, attempt, 1);
    const at = (await store.status.listLogs(id, attempt, beforeLast, 1)).rows[0]?.at ?? 0;
    this.#known.set(execution, { at, readAt: clock.monotonic() });
    return at;
  }
}
