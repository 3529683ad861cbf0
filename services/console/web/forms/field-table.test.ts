import type { Type } from 'protobufjs';
import { expect, it, vi } from 'vitest';
import { enForms } from '../texts/en-forms.ts';
import { zhForms } from '../texts/zh-forms.ts';
import { draftOf } from './draft.ts';
import { conditionTable, derivedFields, edgeTable, type Field, jobTable, leftOut, stepTable } from './field-table.ts';

// These modules need the types of Node.js, with which the pages are not compiled.
const { jobMessage } = await vi.importActual<{ jobMessage: () => Type }>('../../../../shared/grpc/codecs/job-codec.js');
const { jobFieldRows } = await vi.importActual<{ jobFieldRows: [string, Record<string, unknown>][] }>(
  '../../../../shared/job/job-fields.js',
);

/** Lists of messages, which have a table and an input of their own, by the prefix of their fields. */
const lists: Readonly<Record<string, string>> = {
  'workflow.steps': 'step.',
  'step.after': 'edge.',
  'edge.conditions': 'condition.',
};
/** The job of a step has the table of jobs, and an edge is made by choosing its step. */
const structure = ['step.job', 'edge.step'];

/** The fields of the contract that have a value of their own, each with the values of its enum. */
function leavesOf(message: Type, prefix = ''): [name: string, choices: string[]][] {
  return message.fieldsArray.flatMap((field): [string, string[]][] => {
    const name = prefix + field.name;
    const type = field.resolve().resolvedType;
    if (structure.includes(name)) return [];
    if (type === null || name in leftOut) return [[name, []]];
    if ('values' in type) return [[name, Object.keys(type.values).slice(1)]];
    return type.name.endsWith('Entry') ? [[name, []]] : leavesOf(type, lists[name] ?? `${name}.`);
  });
}

const leaves = leavesOf(jobMessage());
const fields = [...jobTable, ...stepTable, ...edgeTable, ...conditionTable];

it('has each field of a job in the form, or names it as left out', () => {
  const named = [...fields.map(({ name }) => name), ...Object.keys(derivedFields), ...Object.keys(leftOut)];
  expect(named.filter((name) => !name.startsWith('_')).toSorted()).toEqual(leaves.map(([name]) => name).toSorted());
  for (const [name] of jobFieldRows) expect(named.map((each) => each.split('.')[0])).toContain(name);
});

it('leaves out all that only the scheduler writes, and of the rest only what names a submission or its library', () => {
  const isWrong = ([name, { writer, kind }]: (typeof jobFieldRows)[number]): boolean =>
    writer === 'anyone' ? name in leftOut && kind !== 'identity' && name !== 'whole_payload' : !(name in leftOut);
  expect(jobFieldRows.filter(isWrong).map(([name]) => name)).toEqual([]);
});

it('offers each value of each enum, and says what no choice means', () => {
  for (const [name, values] of leaves.filter(([, choices]) => choices.length > 0)) {
    const field = fields.find((each) => each.name === name) as Field;
    const unset = field.standard === undefined && !field.isRequired ? [''] : [];
    expect(Object.keys(enForms.choices[name as keyof typeof enForms.choices]).toSorted()).toEqual(
      [...unset, ...values].toSorted(),
    );
  }
});

it('offers a step the fields that steps may have, and no others', () => {
  const drafts = ['script', 'web_call', 'grpc_call', 'workflow', 'wait', 'sharding', 'none'].map((kind) =>
    draftOf({ [kind]: {}, cron_expression: '@daily', data_period: {} }),
  );
  const offered = jobTable.filter((field) => drafts.some((draft) => field.applies?.(draft, {})));
  const names = new Set(offered.flatMap(({ path }) => (path.startsWith('_') ? [] : path.split('.', 1))));
  const allowed = jobFieldRows.flatMap(([name, { inSteps }]) => (typeof inSteps === 'string' ? [name] : []));
  expect([...names].toSorted()).toEqual(
    allowed.filter((name) => !['payload_text', 'whole_payload'].includes(name)).toSorted(),
  );
});

it('has the same parts of each text in both languages', () => {
  const shapeOf = ({ fields: texts }: typeof enForms): unknown =>
    Object.values(texts).map((parts) => parts.map(Boolean));
  expect(shapeOf(zhForms)).toEqual(shapeOf(enForms));
});
