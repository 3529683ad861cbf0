import { givenFields } from '../../../../shared/job/given-fields.ts';
import { noLimit } from '../../../../shared/job/limit-fields.ts';
import type { Target } from '../../target.ts';
import { keysWithLimits } from '../queue/keys.ts';
import { setLimits } from '../queue/limit-queue.ts';
import type { Definitions, Limits } from './read-definitions.ts';
import type { Step } from './step.ts';

/** Returns the limits of a message as files have them: a pause is temporary, and the limits of types belong to the code. */
export function lastingLimits(message: object | null | undefined): Limits {
  const { paused: _paused, types: _types, ...lasting } = givenFields(message ?? {}) as Limits;
  return lasting;
}

/** Returns the own limits of the keys of a group. */
export async function keyLimitsOf(target: Target, group: string): Promise<Map<string, Limits>> {
  const keys = (await keysWithLimits(target, group)).map(
    (key) => [key.limit_key, lastingLimits(key.own_limits)] as const,
  );
  return new Map(keys.filter(([, limits]) => Object.keys(limits).length > 0));
}

/** Compares the limits of groups with those of the files. A limit that an entry does not name is removed; a pause stays. */
export async function groupSteps({ groups }: Definitions, target: Target): Promise<Step[]> {
  if (groups.length === 0) return [];
  const { queues } = await target.call('AdminService/ListQueues', {});
  const steps: Step[] = [];
  for (const { name: group, limits, keys } of groups) {
    const queue = queues.find(({ node_group: name }) => name === group);
    // The tracker does not store a flag of a group that has its default.
    const wanted: Limits = Object.fromEntries(
      Object.entries(limits).filter(([name, value]) => value !== (name === 'even_starts')),
    );
    const known = lastingLimits(queue?.limits);
    const setGroup = (changed: readonly string[]): Promise<unknown> =>
      setLimits(
        target,
        group,
        Object.fromEntries(
          changed.map((name) => [name, wanted[name] ?? (typeof known[name] === 'boolean' ? !known[name] : noLimit)]),
        ),
      );
    steps.push(limitStep(group, '', known, wanted, setGroup));
    if (keys === undefined) continue;
    const ofKeys = queue?.has_keys ? await keyLimitsOf(target, group) : new Map<string, Limits>();
    for (const key of new Set([...keys.keys(), ...ofKeys.keys()])) {
      const request = { node_group: group, limit_key: key, limits: keys.get(key) ?? {}, clear: true };
      const setKey: SetLimits = async (_changed, warn) => {
        const { warning } = await target.call('AdminService/SetKeyLimits', request);
        if (warning) warn(`key ${key} of group ${group}: ${warning}`);
      };
      steps.push(limitStep(group, key, ofKeys.get(key) ?? {}, request.limits, setKey));
    }
  }
  return steps;
}

type SetLimits = (changed: readonly string[], warn: (text: string) => void) => Promise<unknown>;

function limitStep(group: string, key: string, known: Limits, wanted: Limits, set: SetLimits): Step {
  const changed = Object.keys({ ...wanted, ...known }).filter((name) => known[name] !== wanted[name]);
  const changes = changed.map((name) => `${name} ${known[name] ?? '(none)'} → ${wanted[name] ?? '(none)'}`).join(', ');
  const step = { what: 'limits', node_group: group, name: key, changes } as const;
  return changed.length === 0
    ? { ...step, outcome: 'UNCHANGED' }
    : { ...step, outcome: 'CHANGED', run: (warn) => set(changed, warn) };
}
