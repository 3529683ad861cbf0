import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, beforeEach, describe, expect, it } from 'vitest';
import { eventually } from '../../../../test/kit/eventually.ts';
import { lts } from '../../../../test/kit/lts.ts';
import { ServiceProcess } from '../../../../test/kit/service-process.ts';

// The real command against a real tracker.

const folder = mkdtempSync(join(tmpdir(), 'lts-apply-'));
const file = join(folder, 'nightly.yaml');
let tracker: ServiceProcess;
let env: Record<string, string>;

beforeAll(async () => {
  tracker = new ServiceProcess(['job-tracker', '--listen', '127.0.0.1:0', '--data-dir', join(folder, 'tracker')]);
  env = { LTS_TARGET: await tracker.address() };
  writeFileSync(file, nightly);
  await eventually(async () => (await run('apply', '-f', file, '--dry-run')).code === 0, {
    what: 'the tracker owns the groups',
  });
});

afterAll(async () => {
  await tracker.stop();
  rmSync(folder, { recursive: true, force: true });
});

const run = (...args: string[]): Promise<{ code: number; out: string; err: string }> => lts(args, { cwd: folder, env });

async function applied(...args: string[]): Promise<string[]> {
  const { code, out, err } = await run('apply', '-f', file, '-o', 'json', ...args);
  expect({ code, err }).toMatchObject({ code: 0 });
  const steps = JSON.parse(out) as { outcome: string; node_group: string; name: string; changes: string }[];
  return steps.map(({ outcome, node_group: group, name, changes }) => `${outcome} ${group}/${name} ${changes}`.trim());
}

const nightly = `
x-etl: &etl { node_group: etl, priority: 50 }
groups:
  - { node_group: etl, max_running: 4 }
jobs:
  - <<: *etl
    task_id: 007
    cron_expression: 0 2 * * *
    time_zone: Europe/Lisbon
    payload_json: { to: [a@example.com], lines: 1.50 }
    max_retry_times: 3
  - <<: *etl
    task_id: rest
    repeat_interval: 60000
    repeat_count: -1
    misfire_policy: { action: MISFIRE_ACTION_SKIP }
    payload_text: "two\\nlines"
  - task_id: backup
    node_group: ops
    cron_expression: '@daily'
    script: { program: sh, arguments: [-c, 'echo "$A"'], environment: { A: secret } }
`;

const workflow = `
jobs:
  - task_id: nightly
    node_group: etl
    cron_expression: 0 2 * * *
    workflow:
      steps:
        - { name: load, job: { type: load, payload_json: { day: 1 }, priority: 0 } }
        - { name: check, job: { type: check, node_group: quality }, after: [load] }
        - { name: undo, job: { type: undo }, after: [{ step: check, when: FAILURE }] }
`;

describe('definitions in a file', () => {
  beforeEach(() => writeFileSync(file, nightly));

  it('are made once, whatever is repeated, and come back the same', async () => {
    expect(await applied('--dry-run')).toEqual([
      'CHANGED etl/ max_running (none) → 4',
      ...['etl/007', 'etl/rest', 'ops/backup'].map((name) => `CREATED ${name}`),
    ]);
    expect((await run('schedule', 'list', '-o', 'json')).out).toBe('[]\n');
    await applied();
    const repeated = ['UNCHANGED etl/', 'UNCHANGED etl/007', 'UNCHANGED etl/rest', 'UNCHANGED ops/backup'];
    expect(await applied()).toEqual(repeated);
    writeFileSync(file, (await run('export')).out);
    expect(await applied('--dry-run')).toEqual(repeated);
  });

  it('change only what differs, keep a suspension, and delete the rest when they are told', async () => {
    await applied();
    await run('schedule', 'suspend', '--task-id', '007', '--group', 'etl');
    writeFileSync(
      file,
      'jobs:\n- {task_id: "007", node_group: etl, cron_expression: 0 3 * * *, time_zone: Europe/Lisbon, priority: 50}',
    );
    const [changed = '', ...others] = await applied('--prune');
    expect(changed.replace('CHANGED etl/007 ', '').split(', ').toSorted()).toEqual([
      'content_type application/json → (none)',
      'cron_expression 0 2 * * * → 0 3 * * *',
      'max_retry_times 3 → (none)',
      'payload {"to":["a@example.com"],"lines":1.5} → (none)',
    ]);
    expect(others).toEqual(['DELETED etl/rest']);
    expect(
      JSON.parse((await run('schedule', 'get', '--task-id', '007', '--group', 'etl', '-o', 'json')).out),
    ).toMatchObject({ state: 'SCHEDULE_STATE_SUSPENDED', job: { cron_expression: '0 3 * * *' } });
    // The export makes it again as it was: suspended. After a resume, the same file changes nothing.
    const name = ['--task-id', '007', '--group', 'etl'];
    writeFileSync(file, (await run('export', '--group', 'etl')).out);
    await run('schedule', 'delete', ...name);
    expect(await applied()).toContain('CREATED etl/007');
    expect(JSON.parse((await run('schedule', 'resume', ...name, '-o', 'json')).out)).toMatchObject({ changed: true });
    expect(await applied()).toContain('UNCHANGED etl/007');
  });

  it('have workflows, which come back the same and differ by their steps', async () => {
    writeFileSync(file, workflow);
    expect(await applied()).toEqual(['CREATED etl/nightly']);
    const text = (await run('export', '--group', 'etl')).out;
    expect(text).toMatch(/priority: 0[^]*after:\n +- load\n/);
    writeFileSync(file, text);
    expect((await applied('--dry-run')).at(-1)).toBe('UNCHANGED etl/nightly');
    writeFileSync(file, workflow.replace('day: 1', 'day: 2').replace('FAILURE', 'ALWAYS'));
    expect((await applied()).at(-1)).toMatch(/CHANGED etl\/nightly workflow\.load .*, workflow\.undo /);
    writeFileSync(file, workflow.replace('[load]', '[undo]'));
    expect((await run('apply', file)).err).toMatch(/nightly\.yaml:\d+: .*wait for each other: .*undo → check/);
    for (const [right, wrong, line] of [
      ['[load]', '[lod]', 9],
      ['type: undo', 'typ: undo', 10],
      ['when: FAILURE', 'when: NEVER', 10],
      ['{ type: check, node_group: quality }', '[1]', 9],
    ] as const) {
      writeFileSync(file, workflow.replace(right, wrong));
      expect((await run('apply', file)).err).toContain(`nightly.yaml:${line}: `);
      expect((await run('job', 'submit', '--file', file)).err).toContain(`line ${line}: `);
    }
    await run('schedule', 'delete', '--task-id', 'nightly', '--group', 'etl');
  });

  it('keep undoes of steps and failure handlers through an export', async () => {
    const handler = 'failure_handlers: [{ name: h, node_group: etl, type: pay, handler_type: refund, undoes: true }]';
    writeFileSync(file, workflow.replace('name: undo,', 'name: undo, undoes: false,') + handler);
    await applied();
    const text = (await run('export', '--group', 'etl')).out;
    expect(text.match(/undoes: \w+/g)?.toSorted()).toEqual(['undoes: false', 'undoes: true']);
    writeFileSync(file, text);
    expect((await applied('--dry-run')).filter((line) => !line.startsWith('UNCHANGED'))).toEqual([]);
    await run('schedule', 'delete', '--task-id', 'nightly', '--group', 'etl');
    await run('handler', 'delete', 'h');
  });

  it('are refused with the lines of all mistakes, before anything is sent', async () => {
    const wrong = [
      '- {task_id: a, node_group: g}',
      '- {task_id: b, node_group: g, cron_expression: x}',
      '- 5',
      '- {task_id: c, colour: 1}',
    ];
    writeFileSync(file, `jobs:\n${wrong.join('\n')}`);
    const { code, err } = await run('apply', '-f', file);
    expect(code).toBe(2);
    for (const line of [2, 3, 4, 5]) expect(err).toContain(`nightly.yaml:${line}`);
    writeFileSync(file, 'jobs:\n  - task_id: a\n   node_group: g\n');
    expect((await run('apply', '-f', file)).err).toMatch(/nightly\.yaml:3: /);
    writeFileSync(file, '- task_id: a\n');
    expect((await run('apply', '-f', file)).err).toContain('has no list jobs: or groups:');
  });
});

describe('values that lists do not show', () => {
  const job = (fields: string, name = 'a'): string =>
    `jobs:\n- {task_id: ${name}, node_group: hidden, cron_expression: '@daily', ${fields}}`;
  const script = (variables: string): string => `script: {program: sh, environment: {${variables}}}`;
  const apply = (text: string, ...args: string[]): Promise<string[]> => {
    writeFileSync(file, text);
    return applied(...args);
  };
  const update = (...args: string[]): ReturnType<typeof run> =>
    run('schedule', 'update', '--task-id', 'a', '--group', 'hidden', ...args);
  const unchanged = ['UNCHANGED hidden/a'];

  it('are compared by the tracker, and kept where a file has (hidden)', async () => {
    await apply(job(script('A: 1, B: 2')));
    expect(await apply(job(script('B: 2, A: 1')))).toEqual(unchanged);
    expect(await apply(job(script('A: (hidden), B: 3')))).toEqual([
      'CHANGED hidden/a the value of script.environment.B',
    ]);
    expect(await apply(job(script('A: 1, B: 3')))).toEqual(unchanged);
    const step = (value: string): string => job(`workflow: {steps: [{name: s, job: {${script(`A: ${value}`)}}}]}`);
    await apply(step('1'));
    expect(await apply(step('(hidden)'))).toEqual(unchanged);
    expect(await apply(step('2'))).toEqual(['CHANGED hidden/a the value of workflow.s.script.environment.A']);
  });

  it('cannot make a new schedule, and its predecessor is not pruned then', async () => {
    await apply(job(script('A: 1')));
    for (const successor of [job(script('A: (hidden)'), 'b'), job('end_time: 2020-01-01T00:00:00Z', 'b')]) {
      writeFileSync(file, successor);
      const { code, out, err } = await run('apply', file, '--prune');
      expect([code, err]).toEqual([1, '--prune deletes nothing after a failure; these stay: hidden/a\n']);
      expect(out).toMatch(/FAILED .*(script.environment.A is \(hidden\)|never fire)/);
    }
    expect(await apply(job(script('A: 1')))).toEqual(unchanged);
  });

  it('are changed one by one with --set-… and --unset-…, and all at once with a word about those that go', async () => {
    await apply(job(script('A: 1, B: 2, C: 3')));
    expect(await update('--set-env', 'B=x=y', '--set-env', 'D=', '--unset-env', 'C')).toMatchObject({
      code: 0,
      err: '',
    });
    expect(await apply(job(script('A: 1, B: x=y, D: ""')))).toEqual(unchanged);
    expect((await update('--program', 'sh', '--env', 'B=2')).err).toBe(
      '--env has dropped A, D; --set-env keeps the others\n',
    );
    expect(await update('--set-header', 'A: 1')).toMatchObject({
      code: 2,
      err: expect.stringContaining('has no headers'),
    });
    for (const [call, field] of [
      ['web_call: {url: "http://a/"', 'headers'],
      ['grpc_call: {address: "a:1", method: a/B', 'metadata'],
    ]) {
      await apply(job(`${call}, ${field}: {x-a: 1, x-b: 2, x-c: 3}}`));
      expect(await update('--set-header', 'X-B: new', '--unset-header', 'X-C')).toMatchObject({ code: 0 });
      expect(await apply(job(`${call}, ${field}: {x-a: 1, ${field === 'headers' ? 'X-B' : 'x-b'}: new}}`))).toEqual(
        unchanged,
      );
    }
  });

  it.each([
    ['ext_params: {_hint: a, empty: "", mode: MODE_UNSPECIFIED, 007: x, "<<": y}', 'ext_params: {_hint: a}'],
    ['payload_json: {order: 2064875200729235458}', 'payload_json: {order: 2064875200729235459}'],
    ['payload_text: "a\\n\\n"', 'payload_text: "a\\n"'],
    ['script: {program: sh, text: "a \\n\\n"}', 'script: {program: sh, text: "a \\n"}'],
    ['payload: /w==', 'payload: /g=='],
    ['rely_on_prev_cycle: false', 'type: default'],
    ['priority: 0', 'priority: 100'],
  ])('like all others come back from export and differ from their neighbours: %s', async (fields, neighbour) => {
    await apply(job(fields));
    expect(await apply((await run('export', '--group', 'hidden')).out)).toEqual(unchanged);
    expect(await apply(job(fields))).toEqual(unchanged);
    expect(await apply(job(neighbour))).toEqual([expect.stringMatching(/^CHANGED/)]);
  });
});

it('a suspension says that the runs of a backfill still start', async () => {
  const name = ['--task-id', 'bill', '--group', 'backfilled'];
  await run('job', 'submit', ...name, '--cron', '@yearly');
  expect((await run('schedule', 'suspend', ...name)).err).toBe('');
  await run('schedule', 'backfill', ...name, '--from', '2020-06-01T00:00:00Z', '--before', '2023-06-01T00:00:00Z');
  expect((await run('schedule', 'suspend', ...name)).err).toMatch(/still start: 3; .*lts schedule delete/);
});
