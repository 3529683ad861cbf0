import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import { ask } from '../components/dialog.tsx';
import { TextField } from '../components/field.tsx';
import { call, CallError } from '../state/call.ts';
import type { Key, Queue } from '../state/calls.ts';
import { keyTexts } from '../texts/key-texts.ts';
import { t } from '../texts/texts.ts';
import { overwriteGuard } from '../state/overwrite-guard.ts';

/** The limits of a dialog as typed, by field. */
type Typed = Record<string, string>;

const textOf = (value: number | string | boolean | undefined): string => (value === undefined ? '' : String(value));

function textsOf<Name extends string>(
  limits: Partial<Record<Name, number | string | boolean>> = {},
  names: readonly Name[],
): Typed {
  return Object.fromEntries(names.map((field) => [field, textOf(limits[field])]));
}

/** Parses a limit. An empty field removes it. */
function limitOf(typed = ''): number {
  const text = typed.trim();
  if (text !== '' && !/^\d+(\.\d+)?$/.test(text))
    throw new CallError({ code: 'invalid_argument', reason: 'INVALID_ARGUMENT', message: t.noNumber(text) });
  return text === '' ? -1 : Number(text);
}

/** Opens the dialog for the limits of a group, with those for each of its keys. */
export function askGroupLimits({ node_group: name = '', limits = {} }: Queue): void {
  const labels = { ...t.limitNames, ...keyTexts().limitNames };
  const names = Object.keys(labels) as (keyof typeof labels)[];
  const before = textsOf(limits, names);
  const requireUnchanged = overwriteGuard(before, labels);
  const typed = { ...before };
  const flagLabels = { key_in_order: keyTexts().eachInOrder, even_starts: keyTexts().evenStarts };
  const flags: Partial<Record<keyof typeof flagLabels, boolean>> = {};
  ask({
    title: t.limitsTitle(name),
    body: (
      <div class="job-form">
        <LimitFields labels={labels} typed={typed} hint={t.noLimit} />
        {(['key_in_order', 'even_starts'] as const).map((flag) => (
          <label class="check" key={flag}>
            <input
              type="checkbox"
              name={flag}
              defaultChecked={limits[flag] ?? flag === 'even_starts'}
              onChange={({ currentTarget }) => (flags[flag] = currentTarget.checked)}
            />
            <span>{flagLabels[flag]}</span>
          </label>
        ))}
      </div>
    ),
    button: t.save,
    run: async () => {
      const sent = names.filter((field) => typed[field] !== before[field]);
      if (sent.length + Object.keys(flags).length === 0) return { text: t.nothingChanged };
      const { queues = [] } = await call('AdminService/ListQueues', {});
      const expected = queues.find((queue) => queue.node_group === name)?.limits ?? {};
      requireUnchanged(textsOf(expected, names), sent);
      const change = {
        ...Object.fromEntries(sent.map((field) => [field, limitOf(typed[field])])),
        ...flags,
      };
      await call('AdminService/SetGroupLimits', {
        node_group: name,
        limits: change,
        expected_limits: expected as object,
      });
      return { text: t.saved };
    },
  });
}

/** Opens the dialog for the own limits of a key. */
export function askKeyLimits(group: string, { limit_key: key = '', own_limits: own = {} }: Key): void {
  const texts = keyTexts();
  const labels = { max_running: t.limitNames.max_running, starts_per_second: t.limitNames.starts_per_second };
  const names = ['max_running', 'starts_per_second', 'in_order'] as const;
  const before = textsOf(own, names);
  const typed = { ...before };
  const requireUnchanged = overwriteGuard(before, { ...labels, in_order: texts.order });
  const orders = { '': texts.asEachKey, true: texts.inOrder, false: texts.anyOrder };
  ask({
    title: t.limitsTitle(key),
    body: (
      <div class="job-form">
        <LimitFields labels={labels} typed={typed} hint={texts.emptyLimit} />
        <label>
          <span>{texts.order}</span>
          <select name="in_order" onChange={({ currentTarget }) => (typed['in_order'] = currentTarget.value)}>
            {Object.entries(orders).map(([value, text]) => (
              <option key={value} value={value} selected={value === before['in_order']}>
                {text}
              </option>
            ))}
          </select>
        </label>
      </div>
    ),
    button: t.save,
    run: async () => {
      const which = { node_group: group, limit_key: key };
      const sent = names.filter((field) => typed[field] !== before[field]);
      if (sent.length === 0) return { text: t.nothingChanged };
      const expected = (await call('AdminService/ListKeys', which)).keys?.[0]?.own_limits ?? {};
      const stored = textsOf(expected, names);
      requireUnchanged(stored, sent);
      // Only `clear` removes an own order. It removes the other limits too, so they are sent again.
      const clear = sent.includes('in_order') && typed['in_order'] === '';
      const { in_order: order, ...numbers } = { ...(clear && stored), ...textsOf(typed, sent) };
      const limits = {
        ...Object.fromEntries(Object.entries(numbers).map(([field, text]) => [field, limitOf(text)])),
        ...(order && { in_order: order === 'true' }),
      };
      await call('AdminService/SetKeyLimits', { ...which, limits, clear, expected_limits: expected as object });
      return { text: t.saved };
    },
  });
}

/** Text fields that write what is typed into `typed`. */
function LimitFields({ labels, typed, hint }: { labels: Typed; typed: Typed; hint: string }): JSX.Element {
  const [shown, show] = useState(typed);
  return (
    <>
      {Object.entries(labels).map(([name, label]) => (
        <TextField
          key={name}
          name={name}
          label={label}
          value={shown[name] ?? ''}
          hint={hint}
          onChange={(value) => {
            typed[name] = value;
            show({ ...typed });
          }}
        />
      ))}
    </>
  );
}

/** Opens the dialog for the limits of a job type, which replace those that its workers declare. */
export function askTypeLimits({ node_group: group = '', limits }: Queue, type: string): void {
  const labels = { max_running: t.limitNames.max_running, starts_per_second: t.limitNames.starts_per_second };
  const names = ['max_running', 'starts_per_second'] as const;
  const before = textsOf(limits?.types?.[type], names);
  const typed = { ...before };
  const requireUnchanged = overwriteGuard(before, labels);
  ask({
    title: t.limitsTitle(type),
    body: (
      <div class="job-form">
        <LimitFields labels={labels} typed={typed} hint={t.typeRules.emptyLimit} />
      </div>
    ),
    button: t.save,
    run: async () => {
      const sent = names.filter((field) => typed[field] !== before[field]);
      if (sent.length === 0) return { text: t.nothingChanged };
      const expected = (await call('AdminService/ListQueues', { node_group: group })).queues?.[0]?.limits ?? {};
      requireUnchanged(textsOf(expected.types?.[type], names), sent);
      const types = { [type]: Object.fromEntries(sent.map((field) => [field, limitOf(typed[field])])) };
      await call('AdminService/SetGroupLimits', {
        node_group: group,
        limits: { types },
        expected_limits: expected as object,
      });
      return { text: t.saved };
    },
  });
}
