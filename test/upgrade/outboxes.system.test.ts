// System parts: none.
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { eventually } from '../kit/eventually.ts';
import { lastingPort } from '../kit/ports.ts';
import { storesFor } from '../kit/sized.ts';
import { releasesWith, unpack } from './fixtures.ts';
import { Release } from './release.ts';
import { restored } from './restore.ts';
import { startDurableTracker } from './scenario-durable.ts';
import { applicationUrl, outboxTables, startRelay } from './scenario-outboxes.ts';
import { applicationDatabase, effects, startRecordingWorker } from './scenario-state.ts';
import { type ListedJob, Services } from './services.ts';

const lts = new Release();
const waitingRows = { lts_outbox: ['1', '2', '3'], lts_submit: ['1', '2', '3', '4'] };

/** Expects that these rows of each table have run once, one after the other. */
async function expectRun(services: Services, ...lastRows: string[]): Promise<void> {
  for (const table of outboxTables) {
    const names = [...waitingRows[table], ...lastRows];
    await eventually(() => effects(services, table).length >= 2 * names.length, { what: `the rows of ${table}` });
    expect(effects(services, table)).toEqual(
      names.flatMap((name) => [`${table} ${name} begins`, `${table} ${name} ends`]),
    );
  }
}

describe.each(releasesWith('outboxes'))('the rows that release %s has left in both outboxes', (release) => {
  it.each(storesFor('sqlite'))('run once, in order and under their ids, on %s', async (kind) => {
    const { folder, printed } = unpack(release, `outboxes-${kind}`);
    onTestFinished(() => rmSync(folder, { recursive: true }));
    const [store, address] = [await restored(kind, folder), `127.0.0.1:${await lastingPort()}`];
    const services = new Services({ release: lts, folder, gates: join(folder, 'gates'), store, address });
    onTestFinished(() => services.killAll());
    const database = applicationDatabase(services);
    onTestFinished(() => database.close());
    const idsSql = `SELECT instance_id FROM lts_outbox WHERE error IS NULL
      UNION ALL SELECT ${kind === 'sqlite' ? 'job' : 'CAST(job AS json)'} ->> 'instance_id' FROM lts_submit WHERE seq BETWEEN 2 AND 4`;
    const ids = (await database.query(idsSql, [])) as { instance_id: string }[];
    expect(ids).toHaveLength(6);
    await startDurableTracker(services);
    expect(await services.printAll(Object.keys(printed))).toMatchObject(printed);

    const from = ['--from', applicationUrl(services)];
    expect(await lts.json('outbox', 'status', ...from)).toMatchObject({ waiting: 4, refused: 1, unmoved: 4 });
    startRecordingWorker(services);
    const relay = startRelay(services);
    await eventually(() => relay.logged('outbox.unmoved').length > 0);
    await eventually(async () =>
      (await services.run<{ count: string }[]>('problem list')).some(({ count }) => Number(count) === 5),
    );
    expect(effects(services, 'lts_outbox')).toEqual([]);
    expect(await lts.json('outbox', 'move', ...from)).toEqual({ moved: 4 });
    await expectRun(services);
    const runs = await services.run<ListedJob[]>('job list');
    expect(runs.map(({ instance_id }) => ({ instance_id }))).toEqual(expect.arrayContaining(ids));

    await lts.json('outbox', 'resend', '--new-ids', ...from);
    await expectRun(services, 'refused');
    for (const table of outboxTables)
      await eventually(async () => (await database.query(`SELECT seq FROM ${table}`, [])).length === 0);
  });
});
