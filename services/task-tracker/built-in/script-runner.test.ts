// Needs Linux: it uses setsid and /proc.
import { chmodSync, existsSync, mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir, userInfo } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, it, onTestFinished, vi } from 'vitest';
import { type Clock, systemClock } from '../../../shared/time/clock.ts';
import { eventually } from '../../../test/kit/eventually.ts';
import { nothing, refusal, run, shells } from '../../../test/kit/run-script.ts';
import { contextOf, type TestContext } from '../../../test/kit/runner-context.ts';
import { capText } from '../../../shared/text/cap-text.ts';
import { Outcome, RetryLater } from '../run/outcome.ts';
import { RunAborted } from '../run/runner.ts';
import type { Allowed } from './allowed.ts';
import { processesOf } from './process-tree.ts';
import { RunFailed } from './run-failed.ts';
import { scriptRunner } from './script-runner.ts';

const folder = mkdtempSync(join(tmpdir(), 'lts-scripts-'));
afterAll(() => rmSync(folder, { recursive: true, force: true }));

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
    ['node', 'console.log("from node", process.argv[2]);'],
    ['bash', 'read -r line < <(echo "from bash $1")\r\necho "$line"\r\n'],
  ])('can be in the language of %s, with line ends of Windows', async (program, text) => {
    const { returned } = await run({ program, text, arguments: ['x'] });
    expect(returned).toBe(`from ${program} x`);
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
    const environment = { API_TOKEN: 'abc123', DAY: 'monday' };
    const { returned, context } = await run({ program: 'sh', text: 'echo "$API_TOKEN on $DAY"', environment });
    expect([returned, ...context.lines]).toEqual(['*** on monday', 'info *** on monday']);
    const saved = String((await run({ program: 'sh', text: 'echo "${0%/*}"' })).returned);
    expect([saved.includes('lts-script-'), existsSync(saved)]).toEqual([true, false]);
  });

  it('reports its exit code', async () => {
    const failed = await run({ program: 'sh', text: 'echo why >&2; exit 3' });
    expect(failed.thrown).toBeInstanceOf(RunFailed);
    expect((failed.thrown as Error).stack).toBe('exit code 3\nwhy');
    expect(failed.context.lines).toEqual(['warn why']);
    expect((await run({ program: 'sh', text: 'exit 75' })).thrown).toEqual(new RetryLater(undefined, 'exit code 75'));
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

  it('logs each line of a long output, and cuts long lines', async () => {
    const { context, returned } = await run({
      program: 'sh',
      text: 'seq 1 200000; head -c 3000000 /dev/zero | tr "\\0" x; echo; echo end',
    });
    expect(returned).toBe('end');
    expect(context.lines).toHaveLength(200_002);
    expect(context.lines.slice(0, 2)).toEqual(['info 1', 'info 2']);
    expect(context.lines.at(-1)).toBe('info end');
    expect(context.lines.filter((line) => line.length >= 33_000)).toEqual([]);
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

  it('are found while they are inside an exec', async () => {
    const text = `setsid ${'env '.repeat(500)}sleep 300 > /dev/null 2>&1 & sleep 0.02`;
    for (let round = 0; round < 30; round++) {
      const { context } = await run({ program: 'sh', text });
      expect(context.lines).toEqual([expect.stringMatching(/^warn the program left \d process/)]);
    }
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
    vi.stubEnv('PATH', '/bin');
    onTestFinished(() => void vi.unstubAllEnvs());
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
    expect(await refusal({ program: 'sh', user: 'daemon' }, shells)).toContain('may not run scripts as daemon');
  });
});

describe('the first line of a script', () => {
  it.each([
    ['/bin/bash', '#!/bin/bash -e'],
    ['bash', '#!/bin/bash -eu'],
    ['bash', '#!/bin/bash -e # strict'],
    ['bash', '#!/bin/bash -e -*- mode: sh -*-'],
    ['bash', "#!/usr/bin/env -S bash -e # don't go on"],
    ['bash', '#!/usr/bin/env -S bash -o errexit # strict\r'],
  ])('gives %s the options of %j', async (program, line) => {
    const allowed = { ...nothing, programs: [program] };
    const { thrown, context } = await run({ program, text: `${line}\nfalse\necho went on\n` }, { allowed });
    expect(thrown).toMatchObject({ message: 'exit code 1' });
    expect(context.lines).not.toContain('info went on');
  });

  it('sets variables through env', async () => {
    const text = `#!/usr/bin/env -S A='b c' D=e=f sh\necho "$A|$D"`;
    expect((await run({ program: 'sh', text })).returned).toBe('b c|e=f');
    expect(await refusal({ program: 'sh', text: '#!/usr/bin/env -S -i sh\n' }, shells)).toContain('gives -i to env');
  });

  it('runs an interpreter of another folder only if the worker allows that one', async () => {
    const program = join(folder, 'venv', 'sh');
    mkdirSync(join(folder, 'venv'));
    writeFileSync(program, '#!/bin/sh\necho from the venv\n', { mode: 0o755 });
    const text = `#!${program}\necho from the system`;
    expect(await refusal({ program, text }, shells)).toContain(`may not run ${program}`);
    expect((await run({ program, text }, { allowed: { ...nothing, programs: [program] } })).returned).toBe(
      'from the venv',
    );
    expect((await run({ program: 'sh', text })).context.lines).toEqual([
      expect.stringContaining(`warn the #! line names ${program}, but the program of the job is`),
      'info from the system',
    ]);
  });

  it('can name an allowed program by the folder that it has on another system', async () => {
    const program = '/opt/local/bin/bash';
    const { thrown, context } = await run({ program, text: `#!${program} -e\nfalse\necho went on\n` });
    expect(thrown).toMatchObject({ message: 'exit code 1' });
    expect(context.lines).toEqual([expect.stringContaining(`warn the #! line names ${program}, but`)]);
    expect(await refusal({ program }, shells)).toContain(`may not run ${program}`);
    const onlySh = { ...nothing, programs: ['sh'] };
    expect(await refusal({ program, text: `#!${program}\n` }, onlySh)).toContain(`may not run ${program}`);
  });

  it('of a file that is not executable can name a program of another system, but no missing environment', async () => {
    const allowed = { ...nothing, folders: [folder] };
    const saved = (name: string, text: string): { program: string } => {
      writeFileSync(join(folder, name), text);
      return { program: join(folder, name) };
    };
    const { thrown, context } = await run(saved('moved.sh', '#!/opt/local/bin/bash -e\nfalse\necho on\n'), { allowed });
    expect(thrown).toMatchObject({ message: 'exit code 1' });
    expect(context.lines).toEqual([expect.stringContaining('warn the #! line names /opt/local/bin/bash, but')]);
    const bin = mkdtempSync(join(folder, 'bin-'));
    writeFileSync(join(bin, 'python3'), '#!/bin/sh\necho from python3\n', { mode: 0o755 });
    vi.stubEnv('PATH', bin);
    const moved = await run(saved('moved.py', '#!/usr/bin/env python\n'), { allowed }).finally(() =>
      vi.unstubAllEnvs(),
    );
    expect(moved.returned).toBe('from python3');
    expect(await refusal(saved('venv.py', '#!/no/venv/bin/python\n'), allowed)).toContain('is not installed');
  });

  it('counts in a file that is not executable', async () => {
    const program = join(folder, 'strict.sh');
    writeFileSync(program, '#!/bin/bash -e\necho "${BASH:+bash}"\nfalse\necho went on\n');
    const { thrown } = await run({ program }, { allowed: { ...nothing, folders: [folder] } });
    expect(thrown).toMatchObject({ message: 'exit code 1\nbash' });
  });

  it.each([
    ['#!/bin/sh\r\n', 'has the line ends of Windows'],
    ['#!/usr/bin/env sh\r\n', 'has the line ends of Windows'],
    ['#!/no/such/python\n', 'names /no/such/python, which is not installed'],
  ])('%j of an executable file is named as the cause', async (line, cause) => {
    const program = join(folder, 'executable');
    writeFileSync(program, `${line}echo ran\r\n`, { mode: 0o755 });
    const { thrown } = await run({ program }, { allowed: { ...nothing, folders: [folder] } });
    expect(thrown).toMatchObject({ message: expect.stringContaining(cause) });
  });
});

describe('the values of a script', () => {
  const users = process.getuid?.() === 0 ? ['root', 'nobody'] : [userInfo().username];
  const allowed = { ...shells, users };

  it.each(users)('pass through /dev/stdin, /dev/stdout and /dev/stderr as through pipes, for %s', async (user) => {
    const text =
      'set -e; read -r head; echo warn > /dev/stderr; echo "$head" > /dev/stdout; echo $(wc -c < /dev/stdin)';
    const job = { payload: `head\n${'x'.repeat(200_000)}` };
    const { context } = await run({ program: 'sh', text, user }, { job, allowed });
    expect(context.lines.toSorted()).toEqual(['info 200000', 'info head', 'warn warn']);
    expect((await run({ program: 'sh', text: 'cat /dev/stdin && echo end', user }, { allowed })).returned).toBe('end');
  });

  it.each(users)('are all in a file for %s, also those that share a variable', async (user) => {
    const params = { 城市: '北京', 日期: '周一' };
    const inputs = { 'load-eu': '1', 'load.eu': '2' };
    const script = { program: 'sh', text: 'cat "$JOB_VALUES_FILE"', user };
    const context = { ...contextOf({ script, ext_params: params }), inputs };
    expect(JSON.parse(String(await scriptRunner(allowed, systemClock)(context)))).toEqual({ params, inputs });
    expect(context.lines.slice(0, 2)).toEqual([
      expect.stringMatching(/^warn 城市 and 日期 share the variable JOB_PARAM___, which has the value of 日期/),
      expect.stringMatching(/^warn load-eu and load.eu share the variable JOB_INPUT_LOAD_EU/),
    ]);
  });

  it('keep a script from starting if it names a truncated input', async () => {
    const inputs = { list: '1 2 (of 70000 bytes)… [truncated]', 'list-size': '3' };
    const runText = async (text: string): Promise<unknown> =>
      scriptRunner(allowed, systemClock)({ ...contextOf({ script: { program: 'sh', text } }), inputs });
    expect(await runText('echo $JOB_INPUT_LIST_SIZE')).toBe('3');
    await expect(runText('echo $JOB_INPUT_LIST')).rejects.toThrow(/JOB_INPUT_LIST .*truncated/);
  });

  it('do not stop a program on a host without room for temporary files', async () => {
    vi.stubEnv('TMPDIR', join(folder, 'missing'));
    const { context } = await run({ program: 'sh', arguments: ['-c', 'echo cleaned'] }).finally(() =>
      vi.unstubAllEnvs(),
    );
    expect(context.lines).toEqual([expect.stringMatching(/^warn JOB_VALUES_FILE is empty/), 'info cleaned']);
  });

  it('come back whole up to 64 KiB, and beyond that as a result that the report marks', async () => {
    const printed = async (line: string): Promise<ReturnType<typeof capText>> => {
      const script = { program: 'node', arguments: ['-e', `console.log(${line})`] };
      return capText(String((await run(script)).returned));
    };
    expect(await printed(`'x'.repeat(65536)`)).toEqual({ text: 'x'.repeat(65_536), truncated: false });
    for (const line of [`'x'.repeat(65537)`, `'x'.repeat(3e6)`, String.raw`'\x1b[31mx\x1b[0m'.repeat(1e5)`])
      expect((await printed(line)).truncated).toBe(true);
  });

  it('end in the last line with content, however many empty ones follow', async () => {
    const text = String.raw`console.log('early\n'.repeat(2000) + 'last' + '\n'.repeat(200))`;
    expect((await run({ program: 'node', text })).returned).toBe('last');
  });
});
