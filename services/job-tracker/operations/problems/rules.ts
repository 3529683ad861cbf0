import { GroupSet } from '../../../../shared/access/group-set.ts';
import { type OpenTimes, resolveCalendar, storedCalendarName } from '../../../../shared/calendar/open-times.ts';
import type { AlertRule__Output } from '../../../../shared/grpc/generated/lts/v1/AlertRule.ts';
import type { ProblemKindName, Severity } from '../../../../shared/problems/problem-kinds.ts';
import type { Catalog, Entry } from '../../store/catalog/catalog.ts';
import type { Problem } from './problem.ts';
import { namespaceOfEntry } from '../../../../shared/namespace/groups.ts';

/** An alert rule, prepared for matching. */
export interface Rule extends AlertRule__Output {
  name: string;
  groups: GroupSet;
  /** Time from which ends of runs count for it. */
  startsAt: number;
  /** Returns the present version of its calendar, or undefined without one. */
  openTimes(): OpenTimes | undefined;
}

/** A changed rule looks back this far, so that it misses no end that was not read yet. */
const lookBackMs = 60_000;

const prepared = new WeakMap<AlertRule__Output, Rule>();

/** Returns the rules, or only those that name one of some kinds. */
export function rulesOf(catalog: Pick<Catalog, 'entries'>, ...kinds: ProblemKindName[]): Rule[] {
  const rules = Array.from(catalog.entries('alert').values(), (entry) => toRule(entry, catalog));
  return kinds.length === 0 ? rules : rules.filter(({ on }) => kinds.some((kind) => on.includes(kind)));
}

export function ruleNamed(catalog: Pick<Catalog, 'entries'>, name: string): Rule | undefined {
  const entry = catalog.entries('alert').get(name);
  return entry && toRule(entry, catalog);
}

function toRule(
  { name, value, revision, changedAt }: Entry<AlertRule__Output>,
  catalog: Pick<Catalog, 'entries'>,
): Rule {
  const rule = prepared.get(value) ?? {
    ...value,
    name,
    groups: new GroupSet(value.node_groups.length === 0 ? ['*'] : value.node_groups),
    startsAt: revision === 1 ? changedAt : changedAt - lookBackMs,
    openTimes: () => {
      const calendars = catalog.entries('calendar');
      const namespace = namespaceOfEntry(name, value);
      // Without its calendar a rule alarms too often, which is better than never.
      if (storedCalendarName(value.calendar, (each) => calendars.get(each)?.value, namespace) === undefined)
        return undefined;
      return resolveCalendar(value.calendar, (each) => calendars.get(each)?.value ?? {}, namespace);
    },
  };
  prepared.set(value, rule);
  return rule;
}

/** Whether a rule is about a run. Parts belong to their run, and never count by themselves. */
export function covers(
  rule: Rule,
  run: { nodeGroup: string; taskId: string; type: string; parent?: string | undefined },
): boolean {
  return (
    run.parent === undefined &&
    (rule.task_id === '' || rule.task_id === run.taskId) &&
    (rule.type === '' || rule.type === run.type) &&
    rule.groups.has(run.nodeGroup)
  );
}

/** Whether a rule is about the jobs of a problem. A problem of a whole group concerns each of its tasks and types. */
export function isAbout(rule: Rule, { node_group: group, subject, values: { of, type } }: Problem): boolean {
  const isTask = rule.task_id === '' || of === undefined || (of === 'task' && subject === rule.task_id);
  return isTask && (rule.type === '' || (type ?? rule.type) === rule.type) && rule.groups.overlaps(group);
}

/** Whether the rule of a problem still asks for it, although it may have been changed or deleted. */
export function asksFor(rule: Rule | undefined, problem: Problem): boolean {
  return rule !== undefined && rule.on.includes(problem.kind) && isAbout(rule, problem);
}

/** Returns the fields that a problem gets from the rule that asks for it. */
export function fromRule({ name, severity }: Rule): Partial<Pick<Problem, 'rule' | 'severity'>> {
  return { rule: name, ...(severity === '' ? {} : { severity: severity as Severity }) };
}
