import protobuf from 'protobufjs';
import { expect, it } from 'vitest';
import { decodeJob, encodeJob, jobMessage } from '../grpc/codecs/job-codec.ts';
import { checkJob } from './check-job.ts';
import { mapFields } from './given-fields.ts';
import type { FileForm } from './job-field.ts';
import { jobFieldNamed, jobFieldRows } from './job-fields.ts';
import { namedBy, needsInspect, withoutInspected } from './job-tree.ts';

const fields = jobMessage().resolveAll().root.lookupType('lts.v1.Job').fieldsArray;

function formsOf({ type, resolvedType, repeated, map }: protobuf.Field): FileForm[] {
  if (map) return ['params', 'json'];
  if (repeated || resolvedType instanceof protobuf.Type) return ['message', 'json'];
  if (type.startsWith('int')) return ['number', 'time'];
  return [type === 'bool' ? 'flag' : type === 'bytes' ? 'bytes' : 'text'];
}

it('gives each field of the contract a form that fits its type', () => {
  expect(jobFieldRows.map(([name]) => name).toSorted()).toEqual(fields.map(({ name }) => name).toSorted());
  const unfit = fields.filter((field) => !formsOf(field).some((form) => form === jobFieldNamed(field.name)?.form));
  expect(unfit.map(({ name }) => name)).toEqual([]);
});

it('knows all maps in a job', () => {
  const types = (jobMessage().parent as protobuf.Namespace).nestedArray.filter((type) => type instanceof protobuf.Type);
  const maps = types.flatMap(({ fieldsArray }) => fieldsArray.flatMap(({ name, map }) => (map ? [name] : [])));
  expect(new Set(maps)).toEqual(mapFields);
  // unknown-field.ts takes their entries for texts.
  const kinds = types.flatMap(({ fieldsArray }) =>
    fieldsArray.flatMap((field) => (field instanceof protobuf.MapField ? [field.keyType, field.type] : [])),
  );
  expect(new Set(kinds)).toEqual(new Set(['string']));
});

const inSteps = (job: object): object => ({
  workflow: { steps: [{ name: 'outer', job: { workflow: { steps: [{ name: 'inner', job }] } } }] },
});

it('finds the groups and runs that a job names, also in steps', () => {
  const job = {
    node_group: 'a',
    repeats: 'run',
    submit_node_group: 'results',
    ...inSteps({ node_group: 'B_UNSPECIFIED' }),
  };
  expect(namedBy(job)).toEqual({
    groups: ['a', 'B_UNSPECIFIED'].map((name) => ({ field: 'node_group', name })),
    runs: [{ field: 'repeats', name: 'run' }],
  });
  expect(namedBy({ ...job, need_feedback: true }).groups).toContainEqual({
    field: 'submit_node_group',
    name: 'results',
  });
});

it.each([
  { payload: 'marker' },
  { ext_params: { day: 'marker' } },
  { script: { program: 'sh', text: 'echo marker' } },
  { script: { program: 'sh', arguments: ['-c', 'echo marker'] } },
  { web_call: { url: 'https://example.com/run?token=marker' } },
  { web_call: { url: 'https://example.com/run#marker' } },
])('hides %j without the role inspect, also in steps', (work) => {
  for (const given of [work, inSteps(work)]) {
    const job = decodeJob(encodeJob(checkJob({ task_id: 't', node_group: 'g', ...given })));
    expect([needsInspect(job), encodeJob(job).includes('marker')]).toEqual([true, true]);
    const shown = withoutInspected(job);
    expect([needsInspect(shown), encodeJob(shown).includes('marker')]).toEqual([false, false]);
  }
});

it('hides nothing of a program without arguments and an address without a query', () => {
  for (const work of [{ script: { program: '/opt/report' } }, { web_call: { url: 'https://example.com/run' } }]) {
    const job = decodeJob(encodeJob(checkJob({ task_id: 't', node_group: 'g', ...work })));
    expect([needsInspect(job), withoutInspected(job)]).toEqual([false, job]);
  }
});
