/** The rules, limits and handlers of a job type, and its pause. */
import type { JSX } from 'preact';
import { cancelledSuffix, failedSuffix } from '../../../../shared/definitions/failure.ts';
import type { Action } from '../actions/action.tsx';
import { ask } from '../components/dialog.tsx';
import { Fact } from '../components/fact.tsx';
import { policiesOf } from '../forms/policies.ts';
import { typeAddress } from '../state/address.ts';
import { call } from '../state/call.ts';
import type { Job, Queue } from '../state/calls.ts';
import { useWatch } from '../state/live.ts';
import { t } from '../texts/texts.ts';
import { askTypeLimits } from './limit-dialogs.tsx';

export function isTypePaused(queue: Queue, type: string): boolean {
  return queue.limits?.types?.[type]?.paused === true;
}

/** Returns the actions that pause or resume a type, and that edit its limits. */
export function typeActions(queue: Queue, type: string): [pause: Action, limits: Action] {
  const { node_group: group = '' } = queue;
  const paused = !isTypePaused(queue, type);
  const [label, words] = paused ? [t.pause, t.typeRules.pause] : [t.resume, t.typeRules.resume];
  const run = async (): Promise<{ text: string }> => {
    const { warning } = await call('AdminService/SetGroupLimits', {
      node_group: group,
      limits: { types: { [type]: { paused } } },
    });
    return { text: [words.done(type), warning].filter(Boolean).join(' · ') };
  };
  const right = { method: 'AdminService/SetGroupLimits', group } as const;
  return [
    { ...right, label, run: () => ask({ title: words.title(type), body: <p>{words.help}</p>, button: label, run }) },
    { ...right, label: t.limits, run: () => askTypeLimits(queue, type) },
  ];
}

/** Lists what applies to the jobs of a type that set nothing else. */
export function TypeRules({ queue, type }: { queue: Queue; type: string }): JSX.Element {
  const { node_group: group = '' } = queue;
  const rules = queue.declared_rules?.find((each) => each.type === type) ?? {};
  const stored = useWatch('CatalogService/ListCatalog', { kind: 'handler' }).data?.entries ?? [];
  const storedFor = (failed: string): string | undefined =>
    stored.map(({ value }) => value?.handler).find((each) => each?.node_group === group && each.type === failed)
      ?.handler_type;
  const words = t.typeRules;
  const limits = (['max_running', 'starts_per_second'] as const).flatMap((name) => {
    const [own, declared] = [queue.limits?.types?.[type]?.[name], queue.declared_limits?.[type]?.[name]];
    if (own === undefined && declared === undefined) return [];
    return [[t.limitNames[name], own === undefined ? String(declared) : words.byOperator(String(own))] as const];
  });
  const handlers = [
    [words.onFailure, storedFor(type) ?? (rules.on_failure ? type + failedSuffix : storedFor('*'))],
    [words.onCancel, rules.on_cancel ? type + cancelledSuffix : undefined],
  ] as const;
  return (
    <dl class="facts" aria-label={words.title}>
      {[...limits, ...policiesOf(rules as Job)].map(([name, value]) => (
        <Fact key={name} name={name}>
          {value}
        </Fact>
      ))}
      {handlers.map(
        ([name, handler]) =>
          handler !== undefined && (
            <Fact key={name} name={name}>
              <a href={typeAddress(group, handler)}>{handler}</a>
            </Fact>
          ),
      )}
    </dl>
  );
}
