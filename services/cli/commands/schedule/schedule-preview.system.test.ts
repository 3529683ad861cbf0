import { describe, expect, it } from 'vitest';
import { type Ended, lts } from '../../../../test/kit/lts.ts';

// No server is there.
const run = (words: string[], input = ''): Promise<Ended> =>
  lts(['schedule', 'preview', ...words], { env: { LTS_TARGET: '127.0.0.1:1' }, input });

describe('lts schedule preview', () => {
  it('shows local time, UTC and changes of the clocks', async () => {
    const { code, out } = await run([
      '--cron',
      '0 30 2 * * ?',
      '--zone',
      'Europe/Berlin',
      '--from',
      '2026-03-28T12:00:00Z',
      '--count',
      '2',
    ]);
    expect(code).toBe(0);
    expect(out.split('\n').map((line) => line.split(/ {2,}/))).toEqual([
      ['local time', 'UTC', 'clocks'],
      ['2026-03-29T03:00:00+02:00', '2026-03-29T01:00:00Z', 'clocks go forward 1h at this instant'],
      ['2026-03-30T02:30:00+02:00', '2026-03-30T00:30:00Z'],
      [''],
    ]);
  });

  it('prints with --json what --stdin prints for a line', async () => {
    expect(
      await run([
        '--cron',
        '0 12 * * 2',
        '--dialect',
        'UNIX',
        '--from',
        '2026-01-01T00:00:00Z',
        '--count',
        '1',
        '--json',
      ]),
    ).toEqual({ code: 0, out: '{"fires":["2026-01-06T12:00:00Z"]}\n', err: '' });
    const { code, out } = await run(['--cron', '0 0 12 * * 2', '--json']);
    expect(code).toBe(2);
    expect(JSON.parse(out)).toEqual({ error: expect.stringContaining('two ways') });
  });

  it('says that the times of H and @every differ from task to task, unless --spread names one', async () => {
    const hint = expect.stringContaining('--spread group/task');
    const first = ['--from', '2026-01-01T00:00:00Z', '--count', '1'];
    expect(await run(['--cron', 'H H * * *', ...first])).toMatchObject({ code: 0, err: hint });
    expect(await run(['--cron', '@every 1h', '--json', ...first])).toMatchObject({ code: 0, err: hint });
    expect(await run(['--cron', 'H H * * *', '--spread', 'demo/report', ...first])).toMatchObject({ code: 0, err: '' });
    expect(await run(['--cron', '0 3 * * *', ...first])).toMatchObject({ code: 0, err: '' });
  });

  it('shows a daily window', async () => {
    const { out } = await run([
      '--window',
      '22:00-02:00',
      '--every',
      '2h',
      '--weekdays',
      'FRI,SAT',
      '--from',
      '2026-01-01T00:00:00Z',
      '--count',
      '4',
      '--json',
    ]);
    expect(JSON.parse(out)).toEqual({
      fires: ['2026-01-02T22:00:00Z', '2026-01-03T00:00:00Z', '2026-01-03T02:00:00Z', '2026-01-03T22:00:00Z'],
    });
  });

  it('refuses a date or a local time in --from, also with --zone, but accepts a date in a line of JSON', async () => {
    for (const vague of ['2026-12-01', '2026-12-01T00:00:00']) {
      const message = `--from ${vague} is not an exact moment: give the time and its zone`;
      const args = ['--cron', '0 3 * * *', '--zone', 'Europe/Berlin', '--from', vague];
      expect(await run(args)).toEqual({ code: 2, out: '', err: expect.stringContaining(message) });
      const inJson = await run([...args, '--json']);
      expect([inJson.code, JSON.parse(inJson.out)]).toEqual([2, { error: expect.stringContaining(message) }]);
    }
    expect(
      (await run(['--cron', '0 20 * * *', '--from', '2026-12-01T00:00:00+05:00', '--count', '1', '--json'])).out,
    ).toBe('{"fires":["2026-11-30T20:00:00Z"]}\n');
    expect((await run(['--stdin'], '{"cron":"0 3 * * *","from":"2026-12-01","count":1}')).out).toBe(
      '{"fires":["2026-12-01T03:00:00Z"]}\n',
    );
  });

  it.each([
    [[], 'give one of --cron, --window, --stdin'],
    [['--cron', '* * * * *', '--stdin'], 'give one of --cron, --window, --stdin'],
    [['--stdin', '--zone', 'Europe/Berlin'], '--zone does not go with --stdin'],
    [['--cron', '99 * * * *'], 'at "99": the minute is 0 to 59'],
    [['--window', '9-17', '--every', '15m'], '--window 9-17 is not a part of the day'],
    [['--window', '09:00-17:00', '--every', '15m', '--from', '2026-12-01'], '--from 2026-12-01 is not an exact moment'],
    [['--window', '09:00-17:00'], '--window needs --every'],
    [['--window', '09:00-17:00', '--every', '15m', '--weekdays', 'X'], '--weekdays X are not weekdays'],
  ])('refuses %j', async (args, message) => {
    const { code, out, err } = await run(args);
    expect([code, out]).toEqual([2, '']);
    expect(err).toContain(message);
  });

  it('answers each line in its place, also invalid ones', async () => {
    const good = JSON.stringify({
      cron: '0 0 12 ? * 2',
      dialect: 'quartz',
      zone: 'UTC',
      from: '2026-01-05T12:00:00Z',
      count: 1,
    });
    const lines = [
      good,
      'no json',
      '',
      '"text"',
      `{"cron":"${'x'.repeat(100_000)}"}`,
      '{"cron":"0 0 12 30 2 ?"}',
      good,
    ];
    const { code, out } = await run(['--stdin'], lines.join('\n'));
    const answers = out
      .trimEnd()
      .split('\n')
      .map((line) => JSON.parse(line) as { fires?: string[]; error?: string });
    expect(code).toBe(0);
    expect(answers).toEqual([
      { fires: ['2026-01-05T12:00:00Z'] },
      { error: 'not JSON: no json' },
      { error: 'not JSON: ' },
      { error: expect.stringContaining('not a request') },
      { error: 'a line has at most 65536 characters' },
      { fires: [] },
      { fires: ['2026-01-05T12:00:00Z'] },
    ]);
  });

  it('streams many lines, also to a slow reader', async () => {
    const count = 5_000;
    const line = `${JSON.stringify({ cron: '*/5 * * * *', zone: 'Europe/Berlin', from: '2026-01-01T00:00:00Z', count: 20 })}\n`;
    const { code, out } = await run(['--stdin'], line.repeat(count));
    const answers = out.trimEnd().split('\n');
    expect([code, answers.length, new Set(answers).size]).toEqual([0, count, 1]);
  });
});
