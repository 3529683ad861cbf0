/** The log of a long run is live to its end: for runners and scripts, in the client library, the command and the console. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import type { LogLine } from '../../../services/job-client/index.ts';
import { type RunnerContext, TaskTracker } from '../../../services/task-tracker/index.ts';
import { open, shows, suite, useDeskPage } from '../../harness/console/desk-page.ts';
import { eventually } from '../../kit/eventually.ts';

useDeskPage();

const numbers = (first: number, last: number): string[] =>
  Array.from({ length: last - first + 1 }, (_, at) => String(first + at));
const textsOf = (lines: readonly LogLine[]): string[] => lines.map(({ text }) => text);
const logOf = (id: string): Promise<LogLine[]> => suite.client.logs({ instance_id: id });
const reaches = (id: string, text: string): Promise<unknown> =>
  eventually(async () => (await logOf(id)).at(-1)?.text === text);

/** Expects the numbers from 1 to `last`: the first and the newest `limit` at least, and one mark that counts the rest. */
function expectGap(lines: readonly LogLine[], last: number, limit: number): void {
  const dropped = lines[limit]?.dropped ?? 0;
  const mark = expect.stringContaining(`${dropped} lines were dropped`);
  expect(textsOf(lines)).toEqual([...numbers(1, limit), mark, ...numbers(limit + dropped + 1, last)]);
  expect(last - limit - dropped).toBeGreaterThanOrEqual(limit);
  expect(last - limit - dropped).toBeLessThanOrEqual(limit * 1.1);
}

/** Starts a run that logs the next numbers whenever the test says so, with a limit of 100 lines. */
async function counting(group: string): Promise<{ id: string; logUpTo: (last: number) => void; end: () => void }> {
  let [log, end, next]: [RunnerContext['log'] | undefined, () => void, number] = [undefined, () => undefined, 1];
  const count = (context: RunnerContext): Promise<void> => {
    log = context.log;
    return new Promise((resolve) => (end = resolve));
  };
  await suite.startWorker(group, { nodeGroup: group, runners: { count }, logLines: 100 });
  const id = await suite.submit(group, { node_group: group, type: 'count' });
  await eventually(() => log !== undefined);
  const logUpTo = (last: number): void => {
    while (next <= last) log?.info(String(next++));
  };
  return { id, logUpTo, end };
}

it('shows the newest lines of a script while it runs, also in the console', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'lts-long-log-'));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
  await suite.startWorker('ops', { nodeGroup: 'ops', runners: {}, allow: { programs: ['sh'] } });
  const waitFor = (name: string): string => `until [ -e ${join(folder, name)} ]; do sleep 0.05; done`;
  const text = `seq 1 100000; ${waitFor('more')}; seq 100001 100003; ${waitFor('end')}`;
  const id = await suite.submit('sync', { node_group: 'ops', script: { program: 'sh', text } });
  await reaches(id, '100000');
  expectGap(await logOf(id), 100_000, 10_000);
  await open(`runs/${id}`);
  await shows('99999');
  writeFileSync(join(folder, 'more'), '');
  await shows('100002');
  writeFileSync(join(folder, 'end'), '');
  expect((await suite.ended(id)).message).toBe('100003');
  expectGap(await logOf(id), 100_003, 10_000);
});

it('gives a follower each line once, also those that are dropped later, and resumes at a cursor', async () => {
  const { id, logUpTo, end } = await counting('followed');
  const printed = suite.lts('job', 'logs', id, '--follow');
  const seen: LogLine[] = [];
  const followed = (async (): Promise<void> => {
    for await (const line of suite.client.followLogs({ instance_id: id })) seen.push(line);
  })();
  for (const last of [180, 260, 340]) {
    logUpTo(last);
    await eventually(() => seen.at(-1)?.text === String(last));
  }
  logUpTo(350);
  end();
  await followed;
  expect(textsOf(seen)).toEqual(numbers(1, 350));
  expect(await printed).toMatch(/ 349\n.* 350\n?$/);
  expectGap(await logOf(id), 350, 100);

  const resumed: LogLine[] = [];
  for await (const line of suite.client.followLogs({ instance_id: id }, { after: seen[119]?.cursor }))
    resumed.push(line);
  expect(resumed).toEqual((await logOf(id)).slice(100));
  expect(await suite.lts('job', 'logs', id, '--after', seen[348]?.cursor ?? '')).toMatch(/^[^\n]* 350\n?$/);
});

it('tells a follower how many lines it has missed', async () => {
  const { id, logUpTo, end } = await counting('missed');
  const seen: LogLine[] = [];
  const followed = (async (): Promise<void> => {
    for await (const line of suite.client.followLogs({ instance_id: id })) seen.push(line);
  })();
  for (const last of [180, 1_000, 2_000]) {
    logUpTo(last);
    await eventually(() => seen.at(-1)?.text === String(last));
  }
  end();
  await followed;
  const marks = seen.filter(({ dropped }) => dropped);
  expect(marks.length).toBeGreaterThan(1);
  for (const mark of marks) {
    const at = seen.indexOf(mark);
    expect(mark.text).toMatch(new RegExp(`^${mark.dropped} lines were dropped.*--log-lines`));
    if (!seen[at - 1]?.dropped && !seen[at + 1]?.dropped)
      expect(mark.dropped).toBe(Number(seen[at + 1]?.text) - Number(seen[at - 1]?.text) - 1);
  }
  expect(seen.reduce((sum, { dropped }) => sum + (dropped || 1), 0)).toBe(2_000);
});

it('keeps the warnings and errors of the gap in their order, each level within a budget of its own', async () => {
  const noisy = ({ log }: RunnerContext): void => {
    for (let line = 1; line <= 5_000; line++)
      log[line === 2_500 || line === 4_950 ? 'error' : line % 50 === 1 ? 'warn' : 'info'](String(line));
  };
  await suite.startWorker('noisy', { nodeGroup: 'noisy', runners: { noisy }, logLines: 100 });
  const id = await suite.submit('noisy', { node_group: 'noisy', type: 'noisy' });
  await reaches(id, '5000');
  const lines = await logOf(id);
  const gap = lines.findIndex(({ dropped }) => dropped);
  expect(textsOf(lines.slice(100, gap)).join()).toBe('101,151,201,251,301,351,401,451,501,551,2500');
  expect(textsOf(lines.slice(gap + 1))).toEqual(numbers(Number(lines[gap + 1]?.text), 5_000));
  expect(lines.reduce((sum, { dropped }) => sum + (dropped || 1), 0)).toBe(5_000);
  await open(`runs/${id}?level=ERROR`);
  await shows('2500');
  await shows('lines were dropped up to here. The log keeps');
});

it('keeps a log of twice the limit whole, and stops a follower at its signal', async () => {
  const { id, logUpTo, end } = await counting('whole');
  logUpTo(200);
  await reaches(id, '200');
  expect(textsOf(await logOf(id))).toEqual(numbers(1, 200));
  const stop = new AbortController();
  const lines = suite.client.followLogs({ instance_id: id }, { signal: stop.signal });
  await lines.next();
  stop.abort();
  await expect(lines.next()).rejects.toThrow('aborted');
  end();
});

it('refuses a limit that is out of range', () => {
  expect(() => new TaskTracker({ trackers: ['127.0.0.1:1'], nodeGroup: 'g', runners: {}, logLines: 5 })).toThrow(
    'logLines: 5 is not a whole number from 100 to 100000',
  );
});
