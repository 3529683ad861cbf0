import { execFile } from 'node:child_process';
import { mkdirSync, writeFileSync } from 'node:fs';
import { userInfo } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import type { Page } from 'playwright-core';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { parse } from 'yaml';
import { packageRoot } from '../../../../shared/package-root.ts';
import { echoMethod } from '../../../kit/echo-servers.ts';
import { eventually } from '../../../kit/eventually.ts';
import { openPage, type WatchedPage } from '../../../harness/console/browser.ts';
import { faultsOf } from '../../../harness/console/page-faults.ts';
import {
  button,
  choose,
  confirm,
  Desk,
  type Exported,
  fill,
  placeOf,
  type Typed,
} from '../../../harness/console/desk.ts';

const desk = new Desk();
let tab: WatchedPage;
let page: Page;

beforeAll(async () => {
  await desk.start();
  tab = await openPage(desk.browser);
  ({ page } = tab);
  await tab.context.grantPermissions(['clipboard-read', 'clipboard-write']);
});

afterAll(() => desk.stop());

/** Text that means something to HTML, YAML or a shell. */
const ascii = `<img src=x onerror=alert(1)> $(echo a) \`echo b\` \${c} '"\\ #: &x *y !! %s`;
const line = `${ascii} 中文 👩‍💻 \u202eabc`;
const lines = ` ${line}\nEND\n\t---\n\n`;
const yearly = { _when: 'cron', cron_expression: '0 3 1 6 *' };
const exportedYearly = { cron_expression: '0 3 1 6 *', time_zone: 'Europe/Lisbon' };

interface Kind {
  typed: Typed;
  /** Adds the steps of a workflow. */
  addSteps?: () => Promise<void>;
  exported: Exported;
  /** Part of the result or log of a run. */
  result?: string;
  /** Parts of the details on the page of the schedule. */
  shown: string[];
  change: Typed;
  changed: Exported;
  /** Values that the cluster hides, which a duplicate needs again. */
  hidden?: Typed;
}

const runner = (): Kind => ({
  typed: {
    type: 'echo',
    payload: lines,
    content_type: 'text/x-<b>',
    ext_params: [
      [line, lines],
      ['__proto__x', ''],
    ],
    ...yearly,
    time_zone: 'Asia/Shanghai',
    max_retry_times: '3',
    'retry_policy.delay': '1.5m',
    'retry_policy.law': 'Twice as long each time',
    'retry_policy.max_delay': '2h',
    'retry_policy.jitter': '0.25',
    max_lost: '5',
    execution_timeout: '10m',
    start_within: '1h',
    priority: '0',
    limit_key: 'acme, inc',
    'calendar.name': 'work',
    'calendar.shift': 'Move to the next open day',
    start_time: '2026-01-01T00:00',
    end_time: '2099-01-01T00:00',
    dst_gap: 'Does not fire',
    dst_overlap: 'Fires both times',
    cron_dialect: 'Unix: 5 fields',
    'blocking_policy.strategy': 'The runs overlap',
    'blocking_policy.limit': '2',
    'misfire_policy.action': 'All run late',
    'misfire_policy.threshold': '5s',
    'misfire_policy.newest': '7',
    'misfire_policy.window': '3d',
    _period: 'relative',
    'data_period.unit': 'Month',
    'data_period.length': '3',
    'data_period.offset': '0',
    followers: ['a, b'],
    follows_all: ['c'],
    need_feedback: true,
    submit_node_group: 'tests',
    title: line,
    description: lines,
  },
  exported: {
    title: line,
    description: lines,
    type: 'echo',
    payload_text: lines,
    content_type: 'text/x-<b>',
    ext_params: { [line]: lines, __proto__x: '' },
    priority: 0,
    start_within: 3_600_000,
    limit_key: 'acme, inc',
    max_retry_times: 3,
    retry_policy: { law: 'RETRY_LAW_EXPONENTIAL', delay: 90_000, max_delay: 7_200_000, jitter: 0.25 },
    need_feedback: true,
    submit_node_group: 'tests',
    execution_timeout: 600_000,
    max_lost: 5,
    cron_expression: '0 3 1 6 *',
    cron_dialect: 'CRON_DIALECT_UNIX',
    time_zone: 'Asia/Shanghai',
    dst_gap: 'DST_GAP_POLICY_SKIP',
    dst_overlap: 'DST_OVERLAP_POLICY_BOTH',
    rely_on_prev_cycle: false,
    misfire_policy: { action: 'MISFIRE_ACTION_FIRE_ALL', threshold: 5_000, newest: 7, window: 259_200_000 },
    blocking_policy: { strategy: 'BLOCKING_STRATEGY_CONCURRENT', limit: 2 },
    start_time: Date.parse('2026-01-01T00:00+08:00'),
    end_time: Date.parse('2099-01-01T00:00+08:00'),
    calendar: { name: 'work', shift: 'CALENDAR_SHIFT_NEXT' },
    data_period: { unit: 'PERIOD_UNIT_MONTH', offset: 0, length: 3 },
    followers: ['a, b'],
    follows_all: ['c'],
  },
  result: ascii,
  shown: [
    ascii,
    'text/x-<b>',
    'Longest delay2h',
    'Move to the next open day',
    'Fires both times',
    'a, b',
    '3d',
    '2099',
  ],
  change: {
    cron_expression: '0 3 * * *',
    'calendar.shift': 'Are left out (default without a data period)',
    'calendar.open_day': '-1',
    'blocking_policy.strategy': 'The next one is discarded, but a data period waits',
    'misfire_policy.threshold': '',
    'data_period.offset': '',
    priority: '',
    on_worker_loss: 'It ends as lost: at most once',
  },
  changed: {
    cron_expression: '0 3 * * *',
    calendar: { name: 'work', open_day: -1 },
    blocking_policy: undefined,
    rely_on_prev_cycle: undefined,
    misfire_policy: { action: 'MISFIRE_ACTION_FIRE_ALL', newest: 7, window: 259_200_000 },
    data_period: { unit: 'PERIOD_UNIT_MONTH', length: 3 },
    priority: undefined,
    on_worker_loss: 'ON_WORKER_LOSS_FAIL',
  },
});

function script(): Kind {
  const text = `# ${line}\nif true; then\n\tprintf 'got %s' "$1"\nfi\ncat <<'END'\nEND\n`;
  const environment = [
    ['NOTE', lines],
    ['KEY', '{{secret.pay}}'],
  ] as const;
  const fields = {
    program: 'sh',
    text,
    arguments: [line, '', lines],
    environment: { KEY: '{{secret.pay}}', NOTE: '(hidden)' },
    folder: desk.suite.folder,
    encoding: 'utf-8',
  };
  return {
    typed: {
      _kind: 'script',
      'script.program': 'sh',
      'script.text': text,
      'script.arguments': fields.arguments,
      'script.environment': environment,
      secrets: ['pay'],
      'script.folder': fields.folder,
      'script.encoding': 'utf-8',
      _when: 'window',
      'daily_window.from': '09:00',
      'daily_window.to': '17:30',
      repeat_interval: '2h',
      'daily_window.weekdays': ['Sun', 'Tue'],
      suspended: true,
    },
    exported: {
      type: 'lts.script',
      script: fields,
      secrets: ['pay'],
      time_zone: 'Europe/Lisbon',
      repeat_interval: 7_200_000,
      repeat_count: -1,
      daily_window: { from: '09:00', to: '17:30', weekdays: [2, 7] },
      suspended: true,
    },
    result: `got ${ascii}`,
    shown: [`printf 'got %s'`, 'NOTE = (hidden)', 'KEY = {{secret.pay}}', 'Tue, Sun', '17:30', fields.folder],
    change: { 'script.user': userInfo().username, 'script.arguments': ['one'] },
    changed: { script: { ...fields, arguments: ['one'], user: userInfo().username } },
    hidden: { 'script.environment': environment },
  };
}

function webCall(): Kind {
  const url = `http://${desk.echo.web}/201?q=<b>'$(a)`;
  const headers = [['X-Note', ascii]] as const;
  const fields = {
    url,
    method: 'PUT',
    headers: { 'X-Note': '(hidden)' },
    expected_status: '201,404',
    expected_text: '<img src=x ',
    max_redirects: 2,
    connect_timeout: 60_000,
    response_timeout: 120_000,
  };
  return {
    typed: {
      _kind: 'web_call',
      'web_call.url': url,
      'web_call.method': 'PUT',
      'web_call.expected_status': '201,404',
      'web_call.headers': headers,
      'web_call.expected_text': '<img src=x ',
      'web_call.max_redirects': '2',
      'web_call.connect_timeout': '1m',
      'web_call.response_timeout': '2m',
      _when: 'every',
      repeat_interval: '30d',
      repeat_count: '12',
      repeat_mode: 'From the end of each run',
      start_time: '2090-01-01T00:00',
    },
    exported: {
      type: 'lts.web-call',
      web_call: fields,
      repeat_interval: 30 * 86_400_000,
      repeat_count: 12,
      repeat_mode: 'REPEAT_MODE_FIXED_DELAY',
      start_time: Date.UTC(2090, 0, 1),
    },
    result: 'onerror=alert(1)',
    shown: ['A web call', url, 'PUT', 'X-Note = (hidden)', '201,404', 'Runs in all12'],
    change: { 'web_call.method': 'POST', repeat_count: '' },
    changed: { web_call: { ...fields, method: 'POST' }, repeat_count: -1 },
    hidden: { 'web_call.headers': headers },
  };
}

function grpcCall(): Kind {
  const metadata = [['note', ascii]] as const;
  const fields = {
    address: desk.echo.grpc,
    method: echoMethod,
    metadata: { note: '(hidden)' },
    plain_text: true,
    connect_timeout: 60_000,
    response_timeout: 120_000,
  };
  return {
    typed: {
      _kind: 'grpc_call',
      'grpc_call.address': fields.address,
      'grpc_call.method': echoMethod,
      'grpc_call.plain_text': true,
      'grpc_call.metadata': metadata,
      'grpc_call.connect_timeout': '1m',
      'grpc_call.response_timeout': '2m',
      ...yearly,
    },
    exported: { type: 'lts.grpc-call', grpc_call: fields, ...exportedYearly },
    result: 'onerror=alert(1)',
    shown: ['A gRPC call', fields.address, echoMethod, 'Connect without TLSYes'],
    change: { _kind: 'runner', type: 'echo' },
    changed: { type: 'echo', grpc_call: undefined },
  };
}

function shards(): Kind {
  const placement = {
    order: 'NODE_ORDER_HASH',
    key: ascii,
    wait: true,
    nodes: ['shop-1', line],
    not_nodes: [ascii],
    tags: ['ssd'],
    max_per_node: 2,
    resources: { gpu: '0.5' },
  };
  return {
    typed: {
      type: 'nothing',
      ...yearly,
      _shards: 'split',
      'sharding.count': '3',
      'sharding.disabled': '1',
      'sharding.parameters': [lines, '', 'a,b'],
      'sharding.allocation': 'Even loads in the group, with few moves',
      'sharding.max_parallel': '2',
      'placement.tags': ['ssd'],
      'placement.resources': [['gpu', '0.5']],
      'placement.nodes': placement.nodes,
      'placement.not_nodes': [ascii],
      'placement.order': 'Always the same for a routing key',
      'placement.wait': true,
      'placement.key': ascii,
      'placement.max_per_node': '2',
      _period: 'fixed',
      'data_period.from': '2026-01-01T00:00',
      'data_period.until': '2026-02-01T00:00',
      'data_period.date': '2026-01-02',
    },
    exported: {
      type: 'nothing',
      ...exportedYearly,
      placement,
      data_period: { from: Date.UTC(2026, 0, 1), until: Date.UTC(2026, 1, 1), date: '2026-01-02' },
      sharding: {
        count: 3,
        parameters: [lines, '', 'a,b'],
        disabled: [1],
        allocation: 'SHARD_ALLOCATION_BALANCED',
        max_parallel: 2,
      },
    },
    shown: ['In shards', 'Number of shards3', 'a,b', 'ssd', 'gpu=0.5', `Excluded workers${ascii}`, '2026-01-02'],
    change: { _shards: 'broadcast', 'placement.only_nodes': true, _period: 'none' },
    changed: {
      sharding: { broadcast: true, every_index: true, max_parallel: 2 },
      placement: { ...placement, only_nodes: true },
      data_period: undefined,
    },
  };
}

const stepAt = (index: number): string => `workflow.steps.${index}.`;

async function addSteps(): Promise<void> {
  await button(page, 'Add a step').click();
  const retries = {
    'job.max_retry_times': '2',
    'job.retry_policy.law': 'By a list',
    'job.retry_policy.delays': '1s, 2m',
  };
  const find = { name: 'find', 'job.type': 'echo', 'job.payload': '{"n":2,"to":["a","b"]}', 'job.node_group': 'near' };
  await fill(page, { ...find, ...retries }, stepAt(0));
  await button(page, 'Add a step after find').click();
  const each = { name: 'each', 'job._kind': 'script', 'job.script.program': 'sh', 'job.script.text': `cat # ${line}` };
  await fill(
    page,
    { ...each, 'for_each.step': 'The result of find', 'for_each.path': 'to', 'for_each.max_parallel': '1' },
    stepAt(1),
  );
  await button(page, 'Add a condition on its result').click();
  await fill(page, { path: 'n', equals: '2', above: '0', below: '2.5' }, `${stepAt(1)}after.0.conditions.0.`);
  await button(page, 'Add a step after each').click();
  const wait = { 'job._kind': 'wait', 'job._wait': 'approval', 'job.wait.timeout': '50ms', 'job.wait.text': lines };
  await fill(page, { name: 'ask', ...wait, 'job.wait.succeed_on_timeout': true, optional: true }, stepAt(2));
  await page.getByLabel('Add a step before it').selectOption({ label: 'find' });
  await fill(page, { 'after.1.when': 'has failed', any: true }, stepAt(2));
  await button(page, 'Add a condition on its result').last().click();
  await fill(page, { path: line, equals: line }, `${stepAt(2)}after.1.conditions.0.`);
  await button(page, 'Add a step after ask').click();
  await fill(page, { name: 'inner', 'job._kind': 'workflow', input: 'The result of ask' }, stepAt(3));
  await button(page, 'Open its steps (0)').click();
  await button(page, 'Add a step').click();
  const call = { name: 'call', 'job._kind': 'web_call', 'job.web_call.url': `http://${desk.echo.web}/200` };
  await fill(page, call, `${stepAt(3)}job.${stepAt(0)}`);
  await button(page, 'Back to the outer workflow').click();
  await button(page, 'Add one that begins at once').click();
  const signal = { 'job._kind': 'wait', 'job._wait': 'signal', 'job.wait.signal': 'seen' };
  await fill(page, { name: 'alarm', ...signal, on_any_failure: true, disabled: true }, stepAt(4));
}

function workflow(): Kind {
  const find = {
    name: 'find',
    job: {
      node_group: 'near',
      type: 'echo',
      payload_text: '{"n":2,"to":["a","b"]}',
      content_type: '',
      max_retry_times: 2,
      retry_policy: { law: 'RETRY_LAW_LIST', delays: [1_000, 120_000] },
    },
  };
  const others = (first: string): object[] => [
    {
      name: 'each',
      job: { type: 'lts.script', script: { program: 'sh', text: `cat # ${line}` } },
      after: [{ step: first, conditions: [{ path: 'n', equals: '2', above: 0, below: 2.5 }] }],
      for_each: { step: first, path: 'to', max_parallel: 1 },
    },
    {
      name: 'ask',
      job: { type: 'lts.wait', wait: { timeout: 50, approval: true, text: lines, succeed_on_timeout: true } },
      after: ['each', { step: first, when: 'EDGE_WHEN_FAILURE', conditions: [{ path: line, equals: line }] }],
      any: true,
      optional: true,
    },
    {
      name: 'inner',
      job: {
        type: 'lts.workflow',
        workflow: {
          steps: [{ name: 'call', job: { type: 'lts.web-call', web_call: { url: `http://${desk.echo.web}/200` } } }],
        },
      },
      after: ['ask'],
      input: 'ask',
    },
    { name: 'alarm', job: { type: 'lts.wait', wait: { signal: 'seen' } }, disabled: true, on_any_failure: true },
  ];
  const fields = { on_failure: 'FAILURE_ACTION_STOP', max_parallel: 3 };
  return {
    typed: {
      _kind: 'workflow',
      ...yearly,
      'workflow.on_failure': 'No further step begins',
      'workflow.max_parallel': '3',
    },
    addSteps,
    exported: { type: 'lts.workflow', ...exportedYearly, workflow: { ...fields, steps: [find, ...others('find')] } },
    shown: ['No further step begins'],
    change: { [`${stepAt(0)}name`]: 'list' },
    changed: { workflow: { ...fields, steps: [{ ...find, name: 'list' }, ...others('list')] } },
  };
}

/** Copies the job of the page in one of its text forms. */
async function copied(form: 'YAML' | 'Command'): Promise<string> {
  await button(page, 'YAML or command').click();
  const dialog = page.getByRole('dialog');
  await button(dialog, form).click();
  await page.evaluate(`navigator.clipboard.writeText('')`);
  await button(dialog, 'Copy').click();
  const text = await eventually(
    async () => (await page.evaluate<string>('navigator.clipboard.readText()')) || undefined,
  );
  expect(await faultsOf(tab)).toEqual([]);
  await button(dialog, 'Close').click();
  return text;
}

/** Runs a copied command in a shell whose `lts` is the built command, with the cluster of this test as its target. */
async function runInShell(command: string): Promise<void> {
  const bin = join(desk.suite.folder, 'bin');
  const main = join(packageRoot, 'dist/services/cli/main.js');
  mkdirSync(bin, { recursive: true });
  const script = `#!/bin/sh\nexec '${process.execPath}' '${main}' "$@" --target ${desk.suite.address}\n`;
  writeFileSync(join(bin, 'lts'), script, { mode: 0o755 });
  await promisify(execFile)('/bin/sh', ['-c', command], { cwd: bin, env: { PATH: bin } });
}

it.each(Object.entries({ runner, script, webCall, grpcCall, shards, workflow }))(
  'makes, runs, shows, copies and changes a schedule of the kind %s',
  async (task, kindOf) => {
    const kind = kindOf();
    const made = { task_id: task, node_group: 'shop', ...kind.exported };
    await page.goto(`${desk.url}new`);
    await fill(page, { task_id: task, node_group: 'shop', ...kind.typed });
    await kind.addSteps?.();
    expect(await faultsOf(tab)).toEqual([]);

    await button(page, 'Run once').click();
    await confirm(page, 'Runs the work once', 'Run once');
    const dialog = page.getByRole('dialog');
    await dialog.locator('[role=status] :is(.state-succeeded, .state-failed)').waitFor();
    expect(await dialog.textContent()).toContain('Succeeded');
    await dialog
      .getByText(kind.result ?? 'Succeeded')
      .first()
      .waitFor();
    expect(await faultsOf(tab)).toEqual([]);
    await button(dialog, 'Close').click();
    expect(await desk.exported(task)).toBeUndefined();

    await button(page, 'Submit').click();
    await page.waitForURL(`**/schedules/shop/${task}`);
    expect(await desk.exported(task)).toEqual(made);
    await page.getByRole('link', { name: 'Definition' }).click();
    const details = await page.locator('.job-view').textContent();
    for (const text of kind.shown) expect(details).toContain(text);
    expect(parse(await copied('YAML'))).toEqual({ jobs: [made] });
    const command = await copied('Command');

    await choose(page, 'Edit');
    await fill(page, kind.change);
    await button(page, 'Save').click();
    await page.waitForURL(`**/schedules/shop/${task}`);
    const changed = { ...made, ...kind.changed };
    expect(await desk.exported(task)).toEqual(changed);

    await choose(page, 'Duplicate');
    await fill(page, { task_id: `${task}-2`, ...kind.hidden });
    await button(page, 'Submit').click();
    await page.waitForURL(`**/schedules/shop/${task}-2`);
    expect(await desk.exported(`${task}-2`)).toEqual({ ...changed, task_id: `${task}-2` });

    // The hidden metadata went with the call.
    if (task === 'grpcCall') return;
    await runInShell(command);
    expect(await desk.exported(task)).toEqual(made);
  },
);

it('shows the script of a run, and runs it again as a duplicate and by its command', async () => {
  await page.goto(`${desk.url}new?task=single&group=shop`);
  await fill(page, { _kind: 'script', 'script.program': 'sh', 'script.text': 'cat', payload: lines });
  await button(page, 'Submit').click();
  await page.locator('h1 .state-succeeded').waitFor();
  expect(await page.locator('.job-view .script pre').textContent()).toBe('cat');
  await runInShell(await copied('Command'));
  await choose(page, 'Duplicate');
  await fill(page, { task_id: 'single-2', _when: 'at', trigger_time: '2090-01-01T00:00' });
  await button(page, 'Submit').click();
  await page.waitForURL('**/runs/*');
  const { instances } = await desk.suite.client.list({ node_group: 'shop', task_id: 'single' });
  const later = await desk.suite.client.get({ node_group: 'shop', task_id: 'single-2' });
  const runs = await Promise.all(instances.map(({ instance_id: id }) => desk.suite.ended(id)));
  expect([...runs, later].map(({ job }) => [job?.script?.text, job?.payload.toString()])).toEqual(
    Array(3).fill(['cat', lines]),
  );
  expect(later.due_at).toBe(Date.UTC(2090, 0, 1));
});

it('makes a single job that waits for an approval', async () => {
  await page.goto(`${desk.url}new?task=asks&group=shop`);
  await fill(page, { _kind: 'wait', _wait: 'approval', 'wait.text': ascii });
  await button(page, 'Submit').click();
  expect(await page.locator('.question').first().textContent()).toBe(ascii);
  await page.getByRole('button', { name: /^Approve/ }).click();
  await button(page.getByRole('dialog'), 'Approve').click();
  await page.locator('h1 .state-succeeded').waitFor();
});

it('highlights a script by its program, shows its versions side by side, and shows that of a step', async () => {
  const text = 'import os\n\nprint("old")\n';
  const step = { name: 'report', job: { script: { program: 'python3', text }, max_retry_times: 4 } };
  await desk.suite.submit('py', { node_group: 'shop', cron_expression: '0 3 1 6 *', workflow: { steps: [step] } });
  await page.goto(`${desk.url}schedules/shop/py/edit`);
  const place = await placeOf(page, `${stepAt(0)}job.script.text`);
  await place.locator('.cm-line span', { hasText: /^import$/ }).waitFor();
  await fill(page, { 'job.script.text': text.replace('old', '<b>new') }, stepAt(0));
  await button(page, 'Save').click();
  await page.getByRole('link', { name: 'Versions' }).click();
  const row = page.locator('.side-by-side tr', { has: page.locator('del') });
  await row.waitFor();
  expect(await row.locator('td').allTextContents()).toEqual(['3', 'print("old")', '3', 'print("<b>new")']);
  await page.getByRole('link', { name: 'Definition' }).click();
  await page.getByRole('button', { name: /^report/ }).click();
  for (const shown of ['print("<b>new")', 'python3', 'Retries4'])
    await page.getByRole('dialog').getByText(shown).waitFor();
  expect(await faultsOf(tab)).toEqual([]);
});
