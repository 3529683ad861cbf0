/** Checks the limits of keys at every start of an effect. Each key allows one run at a time, at each depth and in each group. */
import { type Application, groupOfKeyedParts, keyOf, partKeyOf, treeOf, type Work } from './application.ts';
import type { Entry } from './ledger.ts';

export function* keyViolations(application: Application, entries: readonly Entry[]): Generator<string> {
  const running = new Map<string, ReadonlyMap<string, string>>();
  for (const { kind, subject } of entries) {
    if (kind === 'done' || kind === 'killed') running.delete(subject);
    if (kind !== 'began') continue;
    const own = holdersOf(application, subject);
    for (const [effect, others] of running)
      for (const [place, holder] of own)
        if ((others.get(place) ?? holder) !== holder) yield `key limit: ${subject} beside ${effect} in ${place}`;
    running.set(subject, own);
  }
}

/** Returns the runs around an effect that have a key, each by the place that it holds. */
function holdersOf({ jobs }: Application, effect: string): Map<string, string> {
  const [name = '', index, line, part] = effect.split('/');
  const holders = new Map<string, string>();
  const hold = (key: string | undefined, group: string, holder: string): unknown =>
    key && holders.set(`key ${key} of group ${group} at depth ${holders.size}`, holder);
  const path = pathTo(name, jobs);
  let group = 'a';
  for (const work of path) {
    if (work.elsewhere) group = 'b';
    // Each item is a run of its own, while shards share the place of their run.
    hold(keyOf(work), group, work.kind === 'items' ? `${work.name}/${index}` : work.name);
  }
  const adder = path.at(-1);
  if (adder && part !== undefined) hold(partKeyOf(adder), groupOfKeyedParts(Number(line)), effect);
  return holders;
}

/** Returns the work with this name and the works around it, from the outermost one. */
function pathTo(name: string, works: readonly Work[]): Work[] {
  const outer = works.find((work) => treeOf(work).some((each) => each.name === name));
  return outer ? [outer, ...pathTo(name, outer.steps ?? [])] : [];
}
