import {
  chmodSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, it } from 'vitest';
import type { Script } from '../../../shared/grpc/generated/lts/v1/Script.js';
import type { Job } from '../../../shared/grpc/generated/lts/v1/Job.js';
import { type Clock, systemClock } from '../../../shared/time/clock.js';
import { eventually } from '../../../test/kit/eventually.js';
import { contextOf, type TestContext } from '../../../test/kit/runner-context.js';
import { DoNotRetry, Outcome } from '../run/outcome.js';
import { RunAborted } from '../run/runner.js';
import type { Allowed } from './allow-settings.js';
import { processesOf } from './process-tree.js';
import { RunFailed } from './run-failed.js';
import { asUser } from './script-launch.js';
import { scriptRunner } from './script-runner.js';

const folder = mkdtempSync(join(tmpdir(), 'lts-scripts-'));
afterAll(() => rmSync(folder, { recursive: true, force: true }));

const nothing: Allowed = { programs: [], folders: [], endings: [], users: [], targets: [] };
const shells: Allowed = { ...nothing, programs: ['sh', 'bash', 'python3', 'node'] };

/** Runs a script to its end. */
async function run(
  script: Script,
  { job = {}, allowed = shells, clock = systemClock }: { job?: Job; allowed?: Allowed; clock?: Clock } = {},
): Promise<{ returned: unknown; thrown: unknown; context: TestContext }> {
  const context = contextOf({ ...job, script });
  try {
    return { returned: await scriptRunner(allowed, clock)(context), thrown: undefined, context };
  } catch (error) {
    return { returned: undefined, thrown: error, context };
  }
}

const refusal = async (script: Script, allowed: Allowed): Promise<string> => {
  const { thrown } = await run(script, { allowed });
  expect(thrown).toBeInstanceOf(DoNotRetry);
  return (thrown as Error).message;
};

describe('a script', () => {
  it('gets its arguments and parameters as they are, and the payload as input', async () => {
    const text =
      'printf "%s|" "$@"; echo; cat; echo; echo "$JOB_PARAM_CITY_NAME $JOB_SHARD_INDEX/$JOB_SHARD_COUNT $KEPT"';
    const { context, returned } = await run(
      { program: 'sh', text, arguments: ['a b', '$(id)', '*', ''], environment: { KEPT: "it's" } },
      {
        job: {
          payload: 'in',
          ext_params: { 'city-name': '`id`' },
          parent: { instance_id: '01a22c97-41e6-7000-9f81-ecd9429bf152' },
          shard: { index: 2, count: 5 },
        },
      },
    );
    expect(context.lines).toEqual(['info a b|$(id)|*||', 'info in', "info `id` 2/5 it's"]);
    expect(returned).toBe("`id` 2/5 it's");
  });

  it.each([
    ['python3', 'import sys\r\nprint("from python", sys.argv[1])\r\n'],
    ['node', 'console.log("from node", process.argv[2]);'],
    ['bash', 'read -r line < <(echo "from bash $1")\r\necho "$line"\r\n'],
  ])('can be in the language of %s, with line ends of Windows', async (program, text) => {
    const { returned } = await run({ program, text, arguments: ['x'] });
    expect(returned).toBe(`from ${program.replace('python3', 'python')} x`);
  });

  it('gets no variable of the worker beyond a short list', async () => {
    process.env['LTS_TEST_SECRET'] = 'secret of the worker';
    const { context } = await run({ program: 'sh', text: 'env' });
    delete process.env['LTS_TEST_SECRET'];
    const names = context.lines.map((line) => /^info (\w+)=/.exec(line)?.[1] ?? line);
    expect(names).toContain('PATH');
    expect(
      names.filter(
        (name) =>
          !/^(JOB_\w+|PATH|HOME|USER|LOGNAME|SHELL|LANG|LC_ALL|TZ|TMPDIR|PWD|OLDPWD|SHLVL|_|PYTHONUNBUFFERED)$/.test(
            name,
          ),
      ),
    ).toEqual([]);
  });

  it('leaves its secrets out of log and result, and no file behind', async () => {
    const before = readdirSync(tmpdir()).filter((name) => name.startsWith('lts-script-'));
    const environment = { API_TOKEN: 'abc123', DAY: 'monday' };
    const { returned, context } = await run({ program: 'sh', text: 'echo "$API_TOKEN on $DAY"', environment });
    expect([returned, ...context.lines]).toEqual(['*** on monday', 'info *** on monday']);
    expect(readdirSync(tmpdir()).filter((name) => name.startsWith('lts-script-'))).toEqual(before);
  });

  it('reports its exit code', async () => {
    const failed = await run({ program: 'sh', text: 'echo why >&2; exit 3' });
    expect(failed.thrown).toBeInstanceOf(RunFailed);
    expect((failed.thrown as Error).stack).toBe('exit code 3\nwhy');
    expect(failed.context.lines).toEqual(['warn why']);
    expect((await run({ program: 'sh', text: 'exit 75' })).returned).toEqual(Outcome.later(undefined, 'exit code 75'));
    expect((await run({ program: 'sh', text: 'exit 65' })).returned).toEqual(Outcome.failed('exit code 65'));
    expect((await run({ program: 'sh', text: 'kill -9 $$' })).thrown).toMatchObject({
      message: 'the program was ended by SIGKILL',
    });
  });

  it('is logged as a terminal would show it', async () => {
    const text = String.raw`printf '10%%\r50%%\r100%%\r\n\033[31mred\033[0m\r\n\r\n'; head -c 1000000 /dev/zero | tr '\0' '\r'; echo end`;
    expect((await run({ program: 'sh', text })).context.lines).toEqual(['info 100%', 'info red', 'info ', 'info end']);
  });

  it('can print in another encoding', async () => {
    const { returned } = await run({ program: 'sh', text: String.raw`printf '\304\343\272\303\n'`, encoding: 'gbk' });
    expect(returned).toBe('你好');
  });

  it('logs the first and the last lines of an output without end', async () => {
    const { context, returned } = await run({
      program: 'sh',
      text: 'seq 1 200000; head -c 3000000 /dev/zero | tr "\\0" x; echo; echo end',
    });
    expect(returned).toBe('end');
    expect(context.lines.length).toBeLessThan(1_000);
    expect(context.lines.slice(0, 2)).toEqual(['info 1', 'info 2']);
    expect(context.lines.find((line) => line.startsWith('warn'))).toMatch(/^warn \d{6} lines were left out here/);
    expect(context.lines.at(-1)).toBe('info end');
    expect(Math.max(...context.lines.map((line) => line.length))).toBeLessThan(33_000);
  });
});

describe('the processes of a script', () => {
  /** Lets the time to end politely pass quickly. */
  const quick: Clock = {
    now: () => systemClock.now(),
    monotonic: () => systemClock.monotonic() * 20,
    after: (...args) => systemClock.after(...args),
    soon: (callback) => systemClock.soon(callback),
    sleep: (...args) => systemClock.sleep(...args),
  };
  const left = ({ instanceId }: TestContext): number[] => processesOf({ root: -1, mark: `JOB_RUN=${instanceId}/1` });

  it('all end after a cancel, even if they ignore signals and have left their group', async () => {
    const text = `trap '' TERM INT HUP
      (trap '' TERM; while :; do sleep 1000; done) &
      setsid sh -c "trap '' TERM; while :; do sleep 1000; done" &
      echo ready; while :; do sleep 1000; done`;
    const context = contextOf({ script: { program: 'sh', text } });
    const ended = Promise.resolve(scriptRunner(shells, quick)(context)).catch((error: unknown) => error);
    await eventually(() => context.lines.includes('info ready') && left(context).length >= 5);
    context.abort(new RunAborted('cancelled'));
    expect(await ended).toMatchObject({ why: 'cancelled' });
    expect(left(context)).toEqual([]);
  });

  it('do not outlive the program', async () => {
    const { returned, context } = await run({ program: 'sh', text: 'setsid sleep 1000 > /dev/null 2>&1 & echo done' });
    expect(returned).toBe('done');
    expect(context.lines).toEqual(['info done', expect.stringMatching(/^warn the program left \d process/)]);
    expect(left(context)).toEqual([]);
  });
});

describe('a worker', () => {
  const jobs = join(folder, 'jobs');
  mkdirSync(jobs);
  const clean = join(jobs, 'clean.sh');
  writeFileSync(clean, 'echo "cleaned $1 $JOB_DAY"');
  const outside = join(folder, 'outside.sh');
  writeFileSync(outside, 'echo outside');
  symlinkSync(outside, join(jobs, 'link.sh'));
  writeFileSync(join(jobs, 'notes.txt'), 'echo notes');
  const files: Allowed = { ...nothing, folders: [jobs], endings: ['.sh'] };

  it('runs the files of its folders, executable or not', async () => {
    const script = { program: clean, arguments: ['disk'], environment: { JOB_DAY: 'today' } };
    expect((await run(script, { allowed: files })).returned).toBe('cleaned disk today');
    const own = join(jobs, 'own.sh');
    writeFileSync(own, '#!/bin/bash\necho "its own ${BASH:+way}"');
    chmodSync(own, 0o755);
    expect((await run({ program: own }, { allowed: files })).returned).toBe('its own way');
  });

  it('knows a program by its name and by its path', async () => {
    const text = 'echo ran';
    expect((await run({ program: '/bin/sh', text })).returned).toBe('ran');
    expect((await run({ program: 'sh', text }, { allowed: { ...nothing, programs: ['/bin/sh'] } })).returned).toBe(
      'ran',
    );
  });

  it('refuses everything else, with its lists', async () => {
    const lists = '--allow-programs (none), --allow-folders';
    expect(await refusal({ program: 'bash' }, files)).toContain(lists);
    expect(await refusal({ program: outside }, files)).toContain(lists);
    expect(await refusal({ program: `${jobs}/../outside.sh` }, files)).toContain(lists);
    expect(await refusal({ program: join(jobs, 'link.sh') }, files)).toContain(lists);
    expect(await refusal({ program: join(jobs, 'notes.txt') }, files)).toContain('--allow-endings .sh');
    expect(await refusal({ program: clean, text: 'echo mine' }, files)).toContain('script.text needs a program');
    expect(await refusal({ program: clean, environment: { BASH_ENV: outside } }, files)).toContain('has BASH_ENV');
    expect(await refusal({ program: clean, folder: '/tmp' }, files)).toContain('script.folder is /tmp');
    expect(await refusal({ program: 'no-such-program' }, { ...nothing, programs: ['no-such-program'] })).toContain(
      'not installed',
    );
    expect(await refusal({ program: 'sh', user: 'nobody' }, shells)).toContain('may not run scripts as nobody');
  });

  it.runIf(process.getuid?.() === 0)('that is root can run scripts as another user', async () => {
    const allowed = { ...shells, users: ['nobody'] };
    const { returned } = await run(
      { program: 'sh', text: 'echo "$(id -un) $(id -Gn) $USER"', user: 'nobody' },
      { allowed },
    );
    expect(returned).toBe('nobody nogroup nobody');
    expect(await refusal({ program: 'sh' }, allowed)).toContain('may not run scripts as root');
    expect(existsSync(folder)).toBe(true);
  });
});

describe.runIf(process.getuid?.() === 0)('a script of another user', () => {
  const open = mkdtempSync(join(tmpdir(), 'lts-open-'));
  chmodSync(open, 0o755);
  afterAll(() => rmSync(open, { recursive: true, force: true }));
  const allowed: Allowed = { ...shells, programs: ['sh', 'env'], folders: [open], users: ['nobody'] };
  const asNobody = (script: Script): ReturnType<typeof run> => run({ ...script, user: 'nobody' }, { allowed });

  it('does not choose by its PATH what changes the user', async () => {
    for (const name of ['setpriv', 'env']) writeFileSync(join(open, name), '#!/bin/sh\necho own\n', { mode: 0o755 });
    const environment = { PATH: `${open}:/usr/bin:/bin` };
    const { returned } = await asNobody({ program: 'sh', text: 'echo "$(id -un) $PATH"', environment });
    expect(returned).toBe(`nobody ${environment.PATH}`);
  });

  it('has its LD_ variables read for its own program only', async () => {
    // The loader complains once for each program that it starts with this variable.
    const { context } = await asNobody({ program: 'sh', text: ':', environment: { LD_PRELOAD: '/no/such.so' } });
    expect(context.lines).toEqual([expect.stringContaining('/no/such.so')]);
  });

  it('enters its working folder with its own rights', async () => {
    const inner = join(folder, 'behind-a-closed-folder');
    mkdirSync(inner, { mode: 0o755 });
    const { thrown } = await asNobody({ program: 'sh', text: 'pwd', folder: inner });
    expect(thrown).toMatchObject({ message: expect.stringContaining('Permission denied') });
    expect((await asNobody({ program: 'sh', text: 'pwd', folder: open })).returned).toBe(open);
  });

  it('gets variables of any name and value, and none of the way there', async () => {
    const environment = { 'a.b-c': String.raw`'x' "y" \_ #z ${'${HOME}'}`, '-u': ' ', EMPTY: '' };
    const { context } = await asNobody({ program: 'env', environment });
    for (const [name, value] of Object.entries(environment)) expect(context.lines).toContain(`info ${name}=${value}`);
    expect(context.lines.filter((line) => line.includes('LTS_'))).toEqual([]);
  });

  it('has no value among the arguments of a process', () => {
    const launch = { file: '/bin/sh', args: [], environment: { PIN: 'very secret' }, folder: '/' };
    const user = { name: 'nobody', home: '/', shell: '/bin/sh', ids: { uid: 65_534, gid: 65_534 } };
    expect(asUser(launch, user, '/usr/bin:/bin').args.join(' ')).not.toContain('secret');
  });

  it('can have = in its path, and cannot change the folder of its text', async () => {
    const program = join(open, 'stage=prod');
    writeFileSync(program, '#!/bin/sh\necho "the file got $1"\n', { mode: 0o755 });
    expect((await asNobody({ program, arguments: ['id'] })).returned).toBe('the file got id');
    expect((await asNobody({ program: 'sh', text: 'test -w "${0%/*}" || echo closed' })).returned).toBe('closed');
  });
});
