import * as fc from 'fast-check';
import protobuf from 'protobufjs';
import { expect, it } from 'vitest';
import { asRepeated, decodeJob, encodeJob, jobMessage } from '../grpc/codecs/job-codec.ts';
import { unknownField } from './unknown-field.ts';

/** The contract of a later release: each message has two more fields, and each enum one more value. */
const later = protobuf.Root.fromJSON(jobMessage().root.toJSON());
for (const type of (later.lookup('lts.v1') as protobuf.Namespace).nestedArray)
  if (type instanceof protobuf.Enum) type.add('LATER', 99);
  else if (type instanceof protobuf.Type)
    type.add(new protobuf.Field('needed', 999, 'string')).add(new protobuf.Field('ignorable', 1_999, 'string'));
const laterJob = later.resolveAll().lookupType('lts.v1.Job');

const found = (job: object): string | undefined =>
  unknownField(Buffer.from(laterJob.encode(laterJob.fromObject(job)).finish()));

/** Each message that a job can hold, down to the steps of an inner workflow, with a function that makes such a job. */
function places(
  type: protobuf.Type,
  path: string[],
  wrap: (value: object) => object,
): [string[], protobuf.Type, typeof wrap][] {
  if (path.length > 6) return [];
  const inner = type.fieldsArray.flatMap(({ name, resolvedType, repeated }) =>
    resolvedType instanceof protobuf.Type
      ? places(resolvedType, [...path, name], (value) => wrap({ [name]: repeated ? [{}, value] : value }))
      : [],
  );
  return [[path, type, wrap], ...inner];
}

it('finds each field and enum value of a later release at any depth, except fields from 1,000', () => {
  const all = places(laterJob, [], (job) => job);
  expect(all.map(([path]) => path.join('.'))).toContain('workflow.steps.job.workflow.steps.job');
  for (const [path, type, wrap] of all) {
    const where = path.length === 0 ? '' : ` in ${path.join('.')}`;
    expect(found(wrap({ needed: 'x', ignorable: 'x' }))).toBe(`field 999${where}`);
    expect(found(wrap({ ignorable: 'x' }))).toBeUndefined();
    for (const { name, resolvedType } of type.fieldsArray)
      if (resolvedType instanceof protobuf.Enum) {
        expect(found(wrap({ [name]: 'LATER' }))).toBe(`value 99 of ${[...path, name].join('.')}`);
        expect(found(wrap({ [name]: 1 }))).toBeUndefined();
      }
  }
});

it('does not read payloads, maps and negative numbers as fields', () => {
  const field99 = Buffer.from([0x98, 0x06, 1]);
  expect(found({ payload: field99, ext_params: { a: field99.toString('latin1') }, priority: -1 })).toBeUndefined();
  expect(found({ priority: -1, needed: 'x' })).toBe('field 999');
});

const hidden = [...encodeJob({ node_group: 'other' })];

it.each([
  ['a text that is cut off', [0x0a, 0x7f, 0x61]],
  ['a tag that is cut off', [0xff]],
  ['a number that is missing', [0x98, 0x06]],
  ['field 0', [0x00, 0x00]],
  ['a text with the wire type of a number', [0xa0, 0x02, hidden.length, ...hidden]],
  ['a number with the wire type of a text', [0x3a, hidden.length, ...hidden]],
  ['a number of 32 bits in 6 bytes', [0x38, 0x80, 0x80, 0x80, 0x80, 0x80, 0x00, 0x1a, 2, 0x61, 0x61]],
  ['a tag beyond 32 bits', [0x92, 0x80, 0x80, 0x80, 0x10, 1, 0x61]],
  ['a group', [0xcb, 0x3e, 0xcc, 0x3e]],
  ['a member that ends behind its message', [0x92, 0x03, 2, 0x0a, hidden.length, ...hidden]],
  ['an entry of a map that does so', [0x32, 2, 0x0a, hidden.length, ...hidden]],
  ['a packed list that ends within a number', [0x52, 3, 0x22, 1, 0x80, ...hidden]],
])('refuses %s', (_name, bytes) => {
  expect(() => unknownField(Buffer.from(bytes))).toThrow('the job is not a readable lts.v1.Job');
});

it('takes the forms that other encoders choose', () => {
  // retry_policy.delays unpacked, priority -1 in 5 bytes, and field 1900 with 4 and with 8 bytes.
  const forms = [
    [0x52, 4, 0x20, 1, 0x20, 2],
    [0x38, 0xff, 0xff, 0xff, 0xff, 0x0f],
    [0xe5, 0x76, 1, 2, 3, 4, 0xe1, 0x76, 1, 2, 3, 4, 5, 6, 7, 8],
  ];
  expect(forms.map((bytes) => unknownField(Buffer.from(bytes)))).toEqual([undefined, undefined, undefined]);
});

it('lets no bytes pass that read as another job after a retry has cut fields out of them', async () => {
  const cut = ['parent', 'repeats', 'known_result', 'rerun'];
  const rest = (bytes: Buffer): unknown => Object.entries(decodeJob(bytes)).filter(([name]) => !cut.includes(name));
  const tag = fc.tuple(fc.constantFrom(2, 6, 7, 8, 10, 33, 36, 37, 39, 1_900), fc.constantFrom(0, 0, 2, 2, 1, 3, 4, 5));
  const piece = fc.oneof(
    tag.map(([number, wireType]) => [
      ...protobuf.Writer.create()
        .uint32(number * 8 + wireType)
        .finish(),
    ]),
    fc.constantFrom([0], [1], [2], hidden, [hidden.length, ...hidden], [0x80, 0x80, 0x80, 0x80, 0x80, 0]),
  );
  const field = fc.tuple(tag, piece).map(([[number, wireType], value]) => [
    ...protobuf.Writer.create()
      .uint32(number * 8 + wireType)
      .finish(),
    ...value,
  ]);
  const jobs = await fc.sample(fc.array(fc.oneof(field, piece), { minLength: 1, maxLength: 4 }), {
    seed: 1,
    numRuns: 20_000,
  });
  const acceptedJobs = jobs
    .map((pieces) => Buffer.from(pieces.flat()))
    .filter((bytes) => {
      try {
        return unknownField(bytes) === undefined;
      } catch {
        return false;
      }
    });
  expect(acceptedJobs.length).toBeGreaterThan(300);
  for (const bytes of acceptedJobs) expect(rest(asRepeated(bytes, { repeats: '', rerun: null }))).toEqual(rest(bytes));
});

it('a decoded job is encoded without the empty members that an older tracker would refuse', () => {
  const job = { priority: 0, script: { program: 'sh' }, stream: { pause: 0 }, payload: Buffer.from('x') };
  const bytes = encodeJob({ workflow: { steps: [{ name: 'a', job }] } });
  const { workflow, max_debounce, ignore_on_exist } = decodeJob(bytes);
  expect(workflow?.steps[0]?.job).toMatchObject(job);
  expect(encodeJob({ workflow, max_debounce, ignore_on_exist })).toEqual(bytes);
});
