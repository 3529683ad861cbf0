/** The values that each library carries, by the names of their rows. */
export const valueRows = {
  'empty text': 'the empty text',
  'Chinese name': '张伟',
  emoji: '👨‍👩‍👧 🇯🇵',
  'Windows path': String.raw`C:\new\table "x".csv`,
  URL: 'https://example.com/a%20b?q=1&r=<2>#top',
  lines: 'a, CR, LF, tab, b, U+2028, and two spaces',
  'digits as text': '007',
  'JSON as text': '{"a": 1.0}',
  'null as text': 'null',
  'CSV of 5,000 rows': 'a text of about 200 KB, with Chinese names',
  'text of 900 KB': '300,000 times 日',
  zero: '0',
  negative: '-42',
  'id of 64 bits': '2064875200729235458',
  amount: '100.00, as a decimal with its scale, or as the text of one where the language has none',
  'tiny amount': '0.00000010, likewise',
  float: '0.1 + 0.2',
  'huge float': '1.7976931348623157e308',
  false: 'false',
  instant: '2026-03-29T01:30:00.123Z',
  day: '2028-02-29, as a date, or as midnight in UTC where the language has none',
  UUID: '0190a6f2-7c1e-7b3a-9f4d-2e5c8a1b6d70',
  bytes: 'the 256 bytes from 0 to 255, or their base64 in Node.js',
  enum: 'one constant of an enumeration',
  'empty list': 'an empty list of texts',
  'list with a gap': 'the optional numbers 1, none and 3',
  map: 'numbers by the keys "b", "a.b", "" and "键"',
  'nested record': 'an order with a customer, two lines and an absent note',
  subtypes: 'a list of two kinds of event, each with a member of its own',
  embeddings: 'three lists of 1,536 floats',
};

/**
 * Where a value must arrive. It is the member `value` of a payload, and the whole of a result.
 * - payload: in a durable runner.
 * - step, replay: as the result of a step, before and after a sleep.
 * - part: as the result of a part that returns the value in its payload.
 * - result: at the submitter of the durable job, which returns it.
 * - input: in the second step of a workflow, whose `input` is a step that returns its own payload, with the member `value`.
 */
export const places: readonly string[] = ['payload', 'step', 'replay', 'part', 'result', 'input'];

/**
 * The releases of the type `purge`, with the payload that each submits. Its runner returns the name of its release and the
 * values of its members, joined by spaces, such as "added 3650 true".
 */
export const releases = {
  first: 'days: 3650',
  added: 'days: 3650, and dry_run: true, which is optional and false by default',
  required: 'days: 3650, and region: "eu", which is required',
  removed: 'as first, and the type lists dry_run as removed',
  partial: 'as first, and the type says that it reads only a part of the payload',
  renamed: 'keep_days: 3650, which is required',
  both: 'keep_days or days, both optional. The runner names only the one that is given',
  rows: 'rows: a list of one record with id: 1. The runner names the number of rows',
  notes: 'as rows, and each record has note: "x"',
  unnoted: 'as rows, and the type lists rows.note as removed',
};

type Release = keyof typeof releases;

export interface Deployment {
  name: string;
  /** The workers, in the order of their starts. */
  workers: readonly Release[];
  /** A typed submit, or the payload of a job from the command or SQL. */
  job: { release: Release } | { text: string };
  /** The member for which the job waits, and the release that lets it run. */
  waits?: { member: string; until: Release };
  /** The result, or the cause of the failure. */
  ends: string;
}

const unreadable = 'END_CAUSE_UNREADABLE_PAYLOAD';
const of = (release: Release): Deployment['job'] => ({ release });

export const deployments: readonly Deployment[] = [
  { name: 'add: an old job gets the default', workers: ['added'], job: of('first'), ends: 'added 3650 false' },
  {
    name: 'add a required member: an old job goes to an old worker',
    workers: ['required', 'first', 'required'],
    job: of('first'),
    ends: 'first 3650',
  },
  {
    name: 'add a required member: an old job fails at last',
    workers: ['required'],
    job: of('first'),
    ends: unreadable,
  },
  {
    name: 'add: a new job goes to a new worker',
    workers: ['first', 'added', 'first'],
    job: of('added'),
    ends: 'added 3650 true',
  },
  {
    name: 'add, or roll back: a new job waits for a new worker',
    workers: ['first'],
    job: of('added'),
    waits: { member: 'dry_run', until: 'added' },
    ends: 'added 3650 true',
  },
  { name: 'remove, declared: the job runs', workers: ['removed'], job: of('added'), ends: 'removed 3650' },
  {
    name: 'remove, undeclared: the job waits for the declaration',
    workers: ['first', 'first'],
    job: of('added'),
    waits: { member: 'dry_run', until: 'removed' },
    ends: 'removed 3650',
  },
  {
    name: 'remove from the rows of a list: the job waits for the declaration',
    workers: ['rows'],
    job: of('notes'),
    waits: { member: 'rows.note', until: 'unnoted' },
    ends: 'unnoted 1',
  },
  { name: 'a type that reads a part runs the job', workers: ['partial'], job: of('added'), ends: 'partial 3650' },
  {
    name: 'rename: an old job goes to its release',
    workers: ['renamed', 'first'],
    job: of('first'),
    ends: 'first 3650',
  },
  {
    name: 'rename: a new job goes to its release',
    workers: ['first', 'renamed'],
    job: of('renamed'),
    ends: 'renamed 3650',
  },
  {
    name: 'rename: an old job waits until the code accepts both names',
    workers: ['renamed'],
    job: of('first'),
    waits: { member: 'days', until: 'both' },
    ends: 'both 3650',
  },
  {
    name: 'an untyped job may have further members',
    workers: ['first'],
    job: { text: '{"days":3650,"source":"webhook"}' },
    ends: 'first 3650',
  },
  {
    name: 'an untyped job with the old name fails',
    workers: ['renamed'],
    job: { text: '{"days":3650}' },
    ends: unreadable,
  },
  { name: 'an empty payload fails', workers: ['first'], job: { text: '' }, ends: unreadable },
];
