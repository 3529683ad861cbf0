import { problemKind } from '../../../../shared/problems/problem-kinds.ts';
import type { ShownProblem } from '../problems/overview.ts';
import type { Problem } from '../problems/problem.ts';
import { asksFor, isAbout, type Rule } from '../problems/rules.ts';

/** Built-in kinds that say nothing new to a channel that is told of each failed run. */
const failureSummaries: readonly string[] = ['FAILURE_RATE', 'RUNS_LOST', 'SCHEDULE_FAILING', 'PERIOD_OPEN'];

/** The problems that the rules send to one channel. */
export class Route {
  readonly #channel: string;
  readonly #byName: ReadonlyMap<string, Rule>;
  readonly #forBuiltIn: readonly Rule[];

  constructor(channel: string, rules: readonly Rule[]) {
    const own = rules.filter(({ to }) => to.includes(channel));
    this.#channel = channel;
    this.#byName = new Map(own.map((rule) => [rule.name, rule]));
    this.#forBuiltIn = own.filter(({ on }) => on.length === 0 || on.some((kind) => !problemKind(kind).byRule));
  }

  has(problem: Problem): boolean {
    const { kind, rule, subject } = problem;
    if (problemKind(kind).alarmAfterMs === undefined || (kind === 'CHANNEL_FAILING' && subject === this.#channel))
      return false;
    if (rule !== '') return asksFor(this.#byName.get(rule), problem);
    return this.#forBuiltIn.some((each) => matches(each, problem));
  }

  /** Returns the problems of this channel. Summaries of failures that it is told anyway are muted. */
  select(problems: readonly ShownProblem[]): ShownProblem[] {
    const own = problems.filter((problem) => this.has(problem));
    // The rules that have counted failures, by the jobs of those. An empty name stands for a whole group.
    const counting = new Map<string, Set<string>>();
    for (const { kind, node_group: group, subject, values, rule } of own) {
      if (kind !== 'FAILED' && kind !== 'TIMED_OUT') continue;
      for (const jobs of subject === '' ? [''] : [`task ${subject}`, `type ${values['type']}`])
        counting.getOrInsert(`${group} ${jobs}`, new Set()).add(rule);
    }
    const isTold = (summary: Problem): boolean =>
      failureSummaries.includes(summary.kind) &&
      ['', `${summary.values['of']} ${summary.subject}`]
        .flatMap((jobs) => [...(counting.get(`${summary.node_group} ${jobs}`) ?? [])])
        .some((rule) => asksFor(this.#byName.get(rule), { ...summary, kind: 'FAILED' }));
    // Several rules may count the same runs. The problems come the worst first.
    const counted = new Set<string>();
    const isDouble = ({ kind, rule, instance_id: id, count, silencedUntil }: ShownProblem): boolean => {
      if (rule === '' || id === '' || silencedUntil > 0) return false;
      const runs = `${kind} ${id} ${count}`;
      return counted.has(runs) || !counted.add(runs);
    };
    const taskOf = ({ node_group: group, subject }: Problem): string => `${group} ${subject}`;
    const withPeriods = new Set(own.filter(({ kind }) => kind === 'PERIOD_OPEN').map(taskOf));
    return own.map((problem) =>
      isTold(problem) ||
      (problem.kind === 'SCHEDULE_FAILING' && withPeriods.has(taskOf(problem))) ||
      (problemKind(problem.kind).countsEnds && isDouble(problem))
        ? { ...problem, isMuted: true }
        : problem,
    );
  }
}

/** Whether a rule asks for a built-in problem. */
function matches(rule: Rule, problem: Problem): boolean {
  const isNamed = rule.on.includes(problem.kind);
  if (!isNamed && rule.on.length > 0) return false;
  return problem.node_group === '' ? isNamed || rule.groups.isAll : isAbout(rule, problem);
}
