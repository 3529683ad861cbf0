import { expect, it } from 'vitest';
import { newId } from '../../../shared/ids.ts';
import type { LogRow } from '../../../services/job-tracker/store/log-and-feedback-rows.ts';
import { admit, allPartitions, finish, OpenStore, retry, t0, type StoreFixture } from './fixture.ts';

/** The feedback queue, log lines and the purge. */
export function results(fixture: () => StoreFixture): void {
  const opened = () => OpenStore.of(fixture().connect());
  const owing = (taskId: string, values = {}) =>
    admit({ taskId, needFeedback: true, submitNodeGroup: 'clients', ...values });

  it('keeps a large result whole until it is erased, and lists only its beginning', async () => {
    const open = await opened();
    const { status } = open.store;
    const jobs = ['a', 'b', 'c'].map((taskId) => owing(taskId));
    const message = '日'.repeat(349_525);
    const end = { outcome: 'SUCCESS', message, truncated: false, startedAt: 0 } as const;
    for (const job of jobs) await open.one(finish(await open.running(job), { end }));
    const ids = jobs.map(({ id }) => id);
    const [id = ''] = ids;
    const delivered = await open.store.readFeedback('clients', allPartitions, 0, t0 + 9, 10);
    const whole = [await status.findInstance({ id }), ...(await status.findInstances(ids)), ...delivered];
    expect(whole.map((row) => row?.message === message)).toEqual([true, true, true, true, true]);
    const { rows } = await status.listInstances({
      nodeGroup: 'group',
      taskId: '',
      states: [],
      before: undefined,
      limit: 10,
    });
    const preview: unknown = expect.stringMatching(/^日{300,341} \(of 1048575 bytes\)… \[truncated\]$/);
    expect(rows.map((row) => row.message)).toEqual([preview, preview, preview]);
    await open.store.erase([id]);
    expect((await status.findInstance({ id }))?.message).toBe('');
  });

  it('returns owed results in the order in which the runs ended, with their receivers', async () => {
    const open = await opened();
    const [first, second] = [owing('first'), owing('second')];
    const [firstSeq, secondSeq] = [await open.running(first), await open.running(second)];
    const end = { outcome: 'FAILED', message: 'no', truncated: false, startedAt: 0 } as const;
    expect(await open.one(finish(secondSeq, { end, next: { state: 'FAILED' }, at: t0 + 5 }))).toEqual({
      kind: 'finish',
      applied: true,
      owedTo: 'clients',
    });
    await open.one(finish(firstSeq));
    const rows = await open.store.readFeedback('clients', allPartitions, 0, t0 + 9, 10);
    expect(rows).toEqual([
      {
        seq: expect.any(Number),
        id: second.id,
        taskId: 'second',
        type: second.type,
        nodeGroup: 'group',
        submitNodeGroup: 'clients',
        scheduledAt: 0,
        state: 'FAILED',
        outcome: 'FAILED',
        message: 'no',
        attempt: 1,
        endedAt: t0 + 5,
        deliveries: 0,
        dead: false,
        nextAt: expect.any(Number),
        lastError: '',
      },
      expect.objectContaining({ id: first.id, state: 'SUCCEEDED', outcome: 'SUCCESS' }),
    ]);
    expect(await open.store.readFeedback('clients', allPartitions, rows[0]?.seq ?? 0, t0 + 9, 10)).toMatchObject([
      { id: first.id },
    ]);
    expect(await open.store.readFeedback('clients', allPartitions, 0, t0 + 9, 1)).toHaveLength(1);
    expect(await open.store.readFeedback('clients', [1, 2, 3], 0, t0 + 9, 10)).toEqual([]);
    expect(await open.store.readFeedback('others', allPartitions, 0, t0 + 9, 10)).toEqual([]);
    expect((await open.store.status.countFeedback()).map(({ submitNodeGroup }) => submitNodeGroup)).toEqual([
      'clients',
    ]);
  });

  it('owes no result of a live instance, or of one that wants none', async () => {
    const open = await opened();
    expect(await open.one(retry(await open.running(owing('retried')), t0 + 50))).toEqual({
      kind: 'finish',
      applied: true,
      waitingUntil: t0 + 50,
    });
    expect(await open.one(finish(await open.running({ taskId: 'plain', submitNodeGroup: 'clients' })))).toEqual({
      kind: 'finish',
      applied: true,
    });
    expect((await open.store.status.countFeedback()).map(({ submitNodeGroup }) => submitNodeGroup)).toEqual([]);
  });

  it('never uses a number of an owed result again, even after all were acknowledged or after a restart', async () => {
    const first = await opened();
    const [one, two] = [owing('one'), owing('two')];
    await first.one(finish(await first.running(one)));
    const [row] = await first.store.readFeedback('clients', allPartitions, 0, t0, 1);
    await first.store.settleFeedback({ taken: [one.id], failed: [] });
    expect((await first.store.status.countFeedback()).map(({ submitNodeGroup }) => submitNodeGroup)).toEqual([]);
    await first.store.close();
    const second = await opened();
    await second.one(finish(await second.running(two)));
    expect(await second.store.readFeedback('clients', allPartitions, row?.seq ?? Number.NaN, t0, 1)).toMatchObject([
      { id: two.id },
    ]);
  });

  it('delays and counts failed deliveries, and keeps dead results until they are resent', async () => {
    const open = await opened();
    const jobs = ['a', 'b', 'c'].map((taskId) => owing(taskId));
    for (const job of jobs) await open.one(finish(await open.running(job)));
    const [a, b, c] = jobs.map((job) => job.id) as [string, string, string];
    await open.store.settleFeedback({
      taken: [c],
      failed: [
        { id: a, message: 'busy', nextAt: t0 + 100, dead: false },
        { id: b, message: 'broken', nextAt: t0, dead: true },
      ],
    });
    expect(await open.store.readFeedback('clients', allPartitions, 0, t0 + 99, 10)).toEqual([]);
    expect(await open.store.readFeedback('clients', allPartitions, 0, t0 + 100, 10)).toMatchObject([
      { id: a, deliveries: 1, lastError: 'busy', dead: false },
    ]);
    expect(await open.store.status.countFeedback()).toEqual([{ submitNodeGroup: 'clients', owed: 2, dead: 1 }]);
    expect((await open.store.status.listFeedback('', false, 10)).map((row) => [row.id, row.dead])).toEqual([
      [b, true],
      [a, false],
    ]);
    expect(await open.store.status.listFeedback('clients', true, 10)).toMatchObject([{ id: b, lastError: 'broken' }]);
    expect(await open.store.status.listFeedback('clients', false, 1)).toMatchObject([{ id: b }]);
    const listed = await open.store.status.listFeedback('', false, 10);
    for (const [i, row] of listed.entries())
      expect(await open.store.status.listFeedback('', false, 10, row)).toEqual(listed.slice(i + 1));
    expect(await open.store.status.listFeedback('others,cl*', true, 10)).toMatchObject([{ id: b }]);
    expect(await open.store.status.listFeedback('others,x*', false, 10)).toEqual([]);
    expect(await open.store.resendFeedback([a, b, newId()], '', t0 + 7)).toBe(1);
    expect(await open.store.readFeedback('clients', allPartitions, 0, t0 + 7, 10)).toMatchObject([
      { id: b, dead: false, nextAt: t0 + 7, deliveries: 0 },
    ]);
  });

  it('resends all dead results of a group, and only those', async () => {
    const open = await opened();
    const ids: string[] = [];
    for (let i = 0; i < 450; i++) ids.push(owing(`t${i}`).id);
    await open.commit(
      ids.map((id, i) => owing(`t${i}`, { id, start: { worker: { nodeId: 'w', incarnation: 'w' }, fence: 1 } })),
    );
    await open.commit((await open.load(0)).executing.map(({ seq }) => finish(seq)));
    const other = owing('other', { submitNodeGroup: 'others' });
    await open.one(finish(await open.running(other)));
    await open.store.settleFeedback({
      taken: [],
      failed: [...ids, other.id].map((id) => ({ id, message: 'x', nextAt: t0, dead: true })),
    });
    expect(await open.store.resendFeedback([], 'clients', t0)).toBe(450);
    expect(await open.store.status.countFeedback()).toEqual([
      { submitNodeGroup: 'clients', owed: 450, dead: 0 },
      { submitNodeGroup: 'others', owed: 1, dead: 1 },
    ]);
  });

  it('accepts the acknowledgement of a result that is not owed', async () => {
    const open = await opened();
    const job = admit();
    await open.one(finish(await open.running(job)));
    await open.store.settleFeedback({
      taken: [job.id, newId()],
      failed: [{ id: newId(), message: '', nextAt: 0, dead: false }],
    });
    expect(await open.store.status.countFeedback()).toEqual([]);
  });

  it('returns log lines in order, by attempt and page by page', async () => {
    const open = await opened();
    const [job, second] = [admit(), admit({ taskId: 'second' })];
    await open.commit([job, second]);
    const line = (id: string, attempt: number, text: string, level: LogRow['level'] = 'INFO'): LogRow => ({
      id,
      attempt,
      at: t0,
      level,
      text,
      truncated: text === 'cut',
    });
    await open.store.appendLogs('group', [
      line(job.id, 1, 'a'),
      line(second.id, 1, 'other'),
      line(job.id, 1, 'b', 'ERROR'),
    ]);
    await open.store.appendLogs('group', [
      line(job.id, 2, 'cut', 'DEBUG'),
      line(newId(), 1, 'of nobody'),
      line(job.id, 1, 'late', 'WARN'),
    ]);
    await open.store.appendLogs('other', [line(job.id, 1, 'of another group')]);
    const all = await open.store.status.listLogs(job.id, 0, 0, 100);
    expect(all.rows.map((row) => [row.id, row.attempt, row.text, row.level, row.truncated])).toEqual([
      [job.id, 1, 'a', 'INFO', false],
      [job.id, 1, 'b', 'ERROR', false],
      [job.id, 2, 'cut', 'DEBUG', true],
      [job.id, 1, 'late', 'WARN', false],
    ]);
    expect(all.nextAfter).toBeUndefined();
    const page = await open.store.status.listLogs(job.id, 1, 0, 2);
    expect(page.rows.map((row) => row.text)).toEqual(['a', 'b']);
    const rest = await open.store.status.listLogs(job.id, 1, page.nextAfter ?? 0, 2);
    expect(rest.rows.map((row) => row.text)).toEqual(['late']);
    expect(await open.store.status.listLogs(newId(), 0, 0, 10)).toEqual({ rows: [], nextAfter: undefined });
    const last = await open.store.status.lastLogLine(job.id, 0, 0);
    expect(last).toBe(all.rows.length);
    expect((await open.store.status.listLogs(job.id, 0, last - 2, 10, last - 1)).rows).toEqual([all.rows.at(-2)]);
    expect(await open.store.status.lastLogLine(newId(), 0, 0)).toBe(0);
    const back = (attempt: number, lastLine?: number): Promise<number[]> =>
      Promise.all([0, 1, 2].map((skipped) => open.store.status.lastLogLine(job.id, attempt, skipped, lastLine)));
    expect(await back(1)).toEqual([4, 2, 1]);
    expect(await back(1, 3)).toEqual([2, 1, 0]);
    expect(await back(2, 2 ** 40)).toEqual([3, 0, 0]);
    expect((await open.store.status.listLogs(job.id, 0, 2 ** 40, 10, 2 ** 41)).rows).toEqual([]);
  });

  it('lists the rows of a feed by attempt and number, apart from the log', async () => {
    const open = await opened();
    const job = admit();
    await open.commit([job]);
    const line = { id: job.id, attempt: 1, at: t0, level: 'INFO', text: 'line', truncated: false } as const;
    const rows = [1, 1, 2].map((attempt, i) => ({ attempt, emitted: [3, 9, 1][i] ?? 0, text: `row ${i}` }));
    await open.store.appendLogs('group', [line, ...rows.toReversed().map((row) => ({ ...line, ...row }))]);
    const { status } = open.store;
    expect(await status.listFeed(job.id, 1, 0, 9)).toEqual({ rows, full: false });
    expect(await status.listFeed(job.id, 1, 3, 1)).toEqual({ rows: [rows[1]], full: true });
    expect(await status.listFeed(job.id, 2, 1, 9)).toEqual({ rows: [], full: false });
    expect((await status.listLogs(job.id, 0, 0, 9)).rows.map(({ text }) => text)).toEqual(['line']);
    expect(await status.lastLogLine(job.id, 0, 0)).toBe(1);
  });

  it('replaces the oldest lines of a tail with one mark, and drops no other line', async () => {
    const open = await opened();
    const job = admit();
    await open.one(job);
    const line = (text: string, more: Partial<LogRow> = {}): LogRow => ({
      id: job.id,
      attempt: 1,
      at: t0,
      level: 'INFO',
      text,
      truncated: false,
      ...more,
    });
    const tail = (tailNumber: number, dropThrough = 0): LogRow => line(`t${tailNumber}`, { tailNumber, dropThrough });
    const stored = async (after = 0): Promise<string[]> =>
      (await open.store.status.listLogs(job.id, 0, after, 100)).rows.map(
        (row) => `${row.line} ${row.dropped ? `gap ${row.dropped}` : row.text}`,
      );
    const otherAttempt = line('other', { attempt: 2, tailNumber: 1 });
    await open.store.appendLogs('group', [line('first'), tail(1), line('kept'), tail(2), otherAttempt, tail(3)]);
    await open.store.appendLogs('other', [tail(4, 3)]);
    await open.store.appendLogs('group', [tail(4, 2)]);
    expect(await stored()).toEqual(['1 first', '3 kept', '4 gap 2', '5 other', '6 t3', '7 t4']);
    expect((await open.store.status.listLogs(job.id, 1, 3, 1)).rows).toMatchObject([
      { level: 'WARN', truncated: true, tailNumber: 2, text: expect.stringMatching(/^2 lines were dropped/) },
    ]);
    // The worker has skipped lines, and sends the mark itself. A reader at line 7 gets it.
    await open.store.appendLogs('group', [tail(2 ** 40, 2 ** 40)]);
    await open.store.appendLogs('group', [tail(2 ** 40 + 1)]);
    expect(await stored()).toEqual(['1 first', '3 kept', '5 other', `8 gap ${2 ** 40}`, `9 t${2 ** 40 + 1}`]);
    expect(await stored(7)).toHaveLength(2);
  });

  it('keeps the order of log lines whose calls overlap', async () => {
    const open = await opened();
    const job = admit();
    await open.one(job);
    const texts = Array.from({ length: 900 }, (_, i) => String(i));
    const lines = texts.map((text): LogRow => ({
      id: job.id,
      attempt: 1,
      at: t0,
      level: 'INFO',
      text,
      truncated: false,
    }));
    await Promise.all([lines.slice(0, 500), lines.slice(500)].map((some) => open.store.appendLogs('group', some)));
    expect((await open.store.status.listLogs(job.id, 0, 0, 1_000)).rows.map(({ text }) => text)).toEqual(texts);
  });

  it('appends thousands of lines during commits', async () => {
    const open = await opened();
    const job = admit();
    await open.one(job);
    const lines = Array.from({ length: 3_000 }, (_, i) => ({
      id: job.id,
      attempt: 1,
      at: t0 + i,
      level: 'INFO' as const,
      text: `line ${i}`,
      truncated: false,
    }));
    const order: string[] = [];
    await Promise.all([
      open.store.appendLogs('group', lines).then(() => order.push('logs')),
      open.one(admit({ taskId: 'beside' })).then(() => order.push('commit')),
    ]);
    expect(order).toEqual(['commit', 'logs']);
    const { rows } = await open.store.status.listLogs(job.id, 1, 0, 10_000);
    expect(rows.map((row) => row.at - t0)).toEqual(Array.from({ length: 3_000 }, (_, i) => i));
  });
}
