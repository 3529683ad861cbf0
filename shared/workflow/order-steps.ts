import type { Step } from '../grpc/generated/lts/v1/Step.ts';

/** The steps in topological order, or the names of steps that form a cycle. */
export type StepOrder = { steps: Step[]; circle?: undefined } | { steps?: undefined; circle: string[] };

/** Orders steps whose names are unique. Edges to unknown steps do not count. Steps for any failure come last. */
export function orderSteps(steps: readonly Step[]): StepOrder {
  const byName = new Map(steps.map((step) => [nameOf(step), step]));
  const followers = new Map<string, Step[]>();
  const open = new Map<Step, number>();
  for (const step of steps) {
    const before = new Set((step.after ?? []).map((edge) => edge.step ?? '').filter((name) => byName.has(name)));
    open.set(step, before.size);
    for (const name of before) {
      const known = followers.get(name);
      if (known === undefined) followers.set(name, [step]);
      else known.push(step);
    }
  }
  const ordered = steps.filter((step) => open.get(step) === 0);
  // The list grows while it is read.
  for (const step of ordered)
    for (const follower of followers.get(nameOf(step)) ?? []) {
      const left = (open.get(follower) ?? 0) - 1;
      open.set(follower, left);
      if (left === 0) ordered.push(follower);
    }
  if (ordered.length === steps.length)
    return { steps: ordered.toSorted((a, b) => Number(a.on_any_failure === true) - Number(b.on_any_failure === true)) };
  const isOpen = (name: string): boolean => (open.get(byName.get(name) as Step) ?? 0) > 0;
  // Every open step follows an open one, so walking back ends in a cycle.
  const path = [nameOf(steps.find((step) => isOpen(nameOf(step))) as Step)];
  for (;;) {
    const step = byName.get(path.at(-1) ?? '');
    const before = (step?.after ?? []).map((edge) => edge.step ?? '').find((name) => byName.has(name) && isOpen(name));
    const start = path.indexOf(before ?? '');
    path.push(before ?? '');
    if (start >= 0) return { circle: path.slice(start).toReversed() };
  }
}

/** These steps, and all that come after them. */
export function withFollowers(steps: readonly Step[], names: Iterable<string>): ReadonlySet<string> {
  const found = new Set(names);
  for (const { name = '', after = [] } of orderSteps(steps).steps ?? [])
    if (after.some(({ step = '' }) => found.has(step))) found.add(name);
  return found;
}

function nameOf({ name }: Step): string {
  return name ?? '';
}
