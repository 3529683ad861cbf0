import { execFileSync } from 'node:child_process';
import { chmodSync, existsSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, it } from 'vitest';
import type { Script } from '../../../shared/grpc/generated/lts/v1/Script.ts';
import { refusal, run, shells } from '../../../test/kit/run-script.ts';
import { systemPart } from '../../../test/kit/system-parts.ts';
import type { Allowed } from './allowed.ts';
import { asUser } from './script-launch.ts';

systemPart('setpriv');

const folder = mkdtempSync(join(tmpdir(), 'lts-scripts-'));
afterAll(() => rmSync(folder, { recursive: true, force: true }));

it('a worker that is root can run scripts as another user', async () => {
  const allowed = { ...shells, users: ['nobody'] };
  const { returned } = await run(
    { program: 'sh', text: 'echo "$(id -un) $(id -Gn) $USER"', user: 'nobody' },
    { allowed },
  );
  expect(returned).toBe(`nobody ${execFileSync('id', ['-gn', 'nobody'], { encoding: 'utf8' }).trim()} nobody`);
  expect(await refusal({ program: 'sh' }, allowed)).toContain('may not run scripts as root');
  expect(existsSync(folder)).toBe(true);
});

describe('a script of another user', () => {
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
