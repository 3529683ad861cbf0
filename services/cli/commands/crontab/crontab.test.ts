// Needs Linux or macOS: it runs sh.
import { spawnSync } from 'node:child_process';
import { mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { formatInstant } from '../../../../shared/schedule/instant.ts';
import { planOf, timetableOf } from '../../../../shared/schedule/schedule-plan.ts';
import { spreadOf } from '../../../../shared/schedule/spread.ts';
import { warningsOf } from './entry-warnings.ts';
import { jobFromEntry } from './job-from-entry.ts';
import { type Crontab, crontabText, readCrontab } from './read-crontab.ts';

const place = { group: 'ops', zone: 'UTC', user: '', node: undefined };
const from = Date.UTC(2026, 0, 1);

/** The first times of an entry, as cron would run it, without seconds. */
function timesOf(schedule: string, count = 3): string[] {
  const [entry] = readCrontab(`${schedule} true\n`, false).entries;
  if (entry === undefined) throw new Error(`${schedule} was not read`);
  const job = jobFromEntry(entry, place);
  const plan = planOf(job, from);
  const timetable = plan && timetableOf(plan, spreadOf('ops', job.task_id ?? ''));
  const times: string[] = [];
  for (let at = from - 1; times.length < count;) {
    at = timetable?.next(at + 1) ?? Number.NaN;
    times.push(formatInstant(at)?.slice(0, 16) ?? 'never');
  }
  return times;
}

describe('a crontab', () => {
  it('gives each entry the variables above it, its user and its input', () => {
    const text = `
      # m h dom mon dow user command
      SHELL = /bin/bash
      "GREETING"='  hello '
      PLAIN = a "b" c   \t
      5 0 * * *\troot\techo "$GREETING" # no comment
      GREETING=
      -0 22 * * 1-5 joe -n mail -s "10\\% off" joe%Joe,%%Where?%
    `;
    expect(readCrontab(text.replaceAll('\n', '\r\n'), true)).toEqual<Crontab>({
      entries: [
        {
          line: 6,
          schedule: '5 0 * * *',
          user: 'root',
          command: 'echo "$GREETING" # no comment',
          input: '',
          text: 'echo "$GREETING" # no comment',
          variables: { SHELL: '/bin/bash', GREETING: '  hello ', PLAIN: 'a "b" c' },
        },
        {
          line: 8,
          schedule: '0 22 * * 1-5',
          user: 'joe',
          command: 'mail -s "10% off" joe',
          text: 'mail -s "10\\% off" joe%Joe,%%Where?%',
          input: 'Joe,\n\nWhere?\n',
          variables: { SHELL: '/bin/bash', GREETING: '', PLAIN: 'a "b" c' },
        },
      ],
      invalid: [],
      ineffective: [],
    });
  });

  it('says of each line why it cannot be taken over or has no effect', () => {
    const text = ['MAILTO=ops@example.com', '@reboot start', '* * * *', '@often x', 'A= "b" c', 'MAILTO=""'].join('\n');
    const { entries, invalid, ineffective } = readCrontab(text, false);
    expect(entries).toMatchObject([{ schedule: '@reboot', command: 'start' }]);
    expect(invalid.map(({ line, reason }) => `${line} ${reason}`)).toEqual([
      '3 it has no command after its five time fields',
      expect.stringMatching(/^4 @often is none of @yearly/),
      '5 it has no command after its five time fields',
    ]);
    expect(ineffective).toEqual([
      { line: 1, text: 'MAILTO=ops@example.com', reason: expect.stringContaining('lts job logs') },
    ]);
  });
});

describe('a crontab as people save it', () => {
  it('may have comments in Latin-1, but no commands', () => {
    const latin = (text: string): Buffer => Buffer.from(text, 'latin1');
    expect(readCrontab(crontabText(latin('# für Jörg\n@daily true\n')), false).entries).toMatchObject([{ line: 2 }]);
    expect(() => crontabText(latin('# für Jörg\n@daily echo Jörg\n'))).toThrow('line 2 is not UTF-8');
  });

  it('names a no-break space as the cause', () => {
    expect(readCrontab('0\u00a03 * * * true', false).invalid).toMatchObject([
      { reason: expect.stringContaining('no-break space') },
    ]);
  });
});

describe('an entry of a crontab', () => {
  // As child_process in do_command.c of cronie reads them.
  it.each([
    [String.raw`a \%b`, 'a %b', ''],
    [String.raw`a \\%b`, String.raw`a \\`, 'b\n'],
    [String.raw`a \\\%b`, String.raw`a \\%b`, ''],
    [String.raw`a%b\%c%d\x`, 'a', 'b%c\nd\\x\n'],
    ['a%', 'a', ''],
    ['a%b%', 'a', 'b\n'],
  ])('%s is the command %j with the input %j', (text, command, input) => {
    expect(readCrontab(`@daily ${text}`, false).entries).toMatchObject([{ command, input }]);
  });

  it.each([
    ['0 0 3 * * * /opt/job', 'five time fields, so the command begins with *'],
    ['0 0 3 ? * MON-FRI /opt/job', 'begins with MON-FRI'],
    ['0 3 * * * postgres /usr/bin/vacuumdb -a', 'begins with postgres; if that is the user'],
    ['0 3 * * * www-data /opt/job', 'begins with www-data; if that is the user'],
    ['0 3 * * * deploy cd /srv && make', 'import with --system'],
    ['0 3 * * * tar cf /b/$(date +%F).tar /a', 'the command ends at %'],
    ['0 3 * * * /opt/job > /dev/null 2>&1 &', 'the final & is left out'],
    ['0 3 * * * /opt/job &> /dev/null', 'in the background'],
    ['0 3 * * * curl http://shop/bill?day=1&all=1', 'in the background'],
    ['0 3 * * * /opt/job\u00a0--all', 'no-break space'],
  ])('%j gets a warning', (text, warning) => {
    expect(readCrontab(text, false).entries.flatMap(warningsOf)).toEqual([expect.stringContaining(warning)]);
  });

  it('gets no warning if it is as usual', () => {
    const commands = [
      'cd /srv && make',
      'sh /opt/job',
      'date +\\%F',
      'find . -exec rm {} \\; 2>&1',
      'echo \\&',
      'certbot renew',
      'not-installed-here /opt/job',
      'if cd /srv; then make; fi',
      `curl 'http://shop/?a&b' "http://shop/?a&b" >&2 # this & that`,
    ];
    const text = `MAILTO=""\n${commands.map((command) => `@daily ${command}`).join('\n')}`;
    expect(readCrontab(text, false).entries.map(warningsOf)).toEqual(commands.map(() => []));
  });

  it('runs in the foreground', () => {
    const [entry] = readCrontab('@daily /opt/job 2>&1 &', false).entries;
    expect(entry && jobFromEntry(entry, place).script?.arguments).toEqual(['-c', '/opt/job 2>&1']);
  });

  it.each([
    ['slow a & true &', 0],
    ['slow a & exit 3', 3],
    ['slow a & # nightly', 0],
    // dash reads this as `slow a &` and an empty command.
    ['slow a &> /dev/null', 0],
  ])('%j ends after what it starts in the background', (command, status) => {
    const cwd = mkdtempSync(join(tmpdir(), 'lts-crontab-'));
    onTestFinished(() => rmSync(cwd, { recursive: true }));
    const [entry] = readCrontab(`@daily slow() { sleep 0.2; touch $1; }; ${command}`, false).entries;
    const { program = '', arguments: args = [] } = (entry && jobFromEntry(entry, place).script) ?? {};
    expect(spawnSync(program, args, { cwd, stdio: 'ignore' }).status).toBe(status);
    expect(readdirSync(cwd)).toEqual(['a']);
  });

  it.each([
    ['30 4 1,15 * 5', ['2026-01-01T04:30', '2026-01-02T04:30', '2026-01-09T04:30']],
    ['0 0 */2 * sun', ['2026-01-11T00:00', '2026-01-25T00:00', '2026-02-01T00:00']],
    ['23 0-23/12 * jan-mar *', ['2026-01-01T00:23', '2026-01-01T12:23', '2026-01-02T00:23']],
    ['*/35 3 * * *', ['2026-01-01T03:00', '2026-01-01T03:35', '2026-01-02T03:00']],
    ['*/60 */24 * * *', ['2026-01-01T00:00', '2026-01-02T00:00', '2026-01-03T00:00']],
    ['0 0 */40 * *', ['2026-01-01T00:00', '2026-02-01T00:00', '2026-03-01T00:00']],
    ['00 06 * * 7', ['2026-01-04T06:00', '2026-01-11T06:00', '2026-01-18T06:00']],
    ['@weekly', ['2026-01-04T00:00', '2026-01-11T00:00', '2026-01-18T00:00']],
  ])('%s runs at the times of cron', (schedule, times) => {
    expect(timesOf(schedule)).toEqual(times);
  });

  it('with a random range runs at one of its times, always the same', () => {
    const [first = '', second = ''] = timesOf('6~15 ~ * * *', 2);
    expect(first).toMatch(/^2026-01-01T\d\d:(0[6-9]|1[0-5])$/);
    expect(second).toBe(first.replace('01T', '02T'));
  });

  it('becomes a script for its shell, with a name that stays the same', () => {
    const [entry] = readCrontab(
      'CRON_TZ=Japan\nLOGNAME=x\nHOME=/srv\nA=1\n0 3 * * * A=2 /opt/backup.sh --full%in',
      false,
    ).entries;
    const job = entry && jobFromEntry(entry, { ...place, user: 'joe', node: 'web-1' });
    expect(job).toMatchObject({
      task_id: expect.stringMatching(/^cron:backup.sh-[0-9a-f]{6}$/),
      type: 'lts.script',
      time_zone: 'Japan',
      payload: Buffer.from('in\n'),
      placement: { nodes: ['web-1'], only_nodes: true },
      script: { program: '/bin/sh', arguments: ['-c', 'A=2 /opt/backup.sh --full'], folder: '/srv', user: 'joe' },
    });
    expect(job?.script?.environment).toEqual({
      PATH: '/usr/bin:/bin:/usr/sbin:/sbin',
      SHELL: '/bin/sh',
      CRON_TZ: 'Japan',
      HOME: '/srv',
      A: '1',
    });
    expect(
      entry && jobFromEntry({ ...entry, schedule: '0 4 * * *' }, { ...place, user: 'joe', node: 'web-1' }).task_id,
    ).toBe(job?.task_id);
  });
});
