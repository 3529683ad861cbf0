// System parts: postgres.
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { Scheduler } from '../../../services/embedded/index.ts';
import { durable } from '../../../services/task-tracker/index.ts';
import { eventually } from '../../kit/eventually.ts';
import { startPostgres } from '../../kit/postgres.ts';

it.each(['sqlite', 'postgres'])(
  'the first messages of 5,000 tenants at once all arrive, on %s',
  async (store) => {
    const postgres = store === 'postgres' ? await startPostgres() : undefined;
    onTestFinished(() => postgres?.stop());
    const dataDir = mkdtempSync(join(tmpdir(), 'lts-burst-'));
    onTestFinished(() => rmSync(dataDir, { recursive: true, force: true }));
    const mailed: string[] = [];
    const digest = durable(async ({ receive, step }) => {
      const got = await receive('first', 'event', '1h');
      await step('mail', () => void mailed.push(got?.value ?? ''));
    });
    const settings = postgres ? ({ store: 'postgres', postgresUrl: postgres.url } as const) : {};
    const lts = await Scheduler.start({ dataDir, settings, workers: { mail: { digest } }, log: false });
    onTestFinished(() => lts.drain());

    const tenants = Array.from({ length: 5_000 }, (_, number) => `tenant-${number}`);
    await Promise.all(
      tenants.map((task_id) =>
        lts.client.messages.sendOrStart({ node_group: 'mail', type: 'digest', task_id }, 'event', task_id),
      ),
    );
    await eventually(() => mailed.length >= tenants.length);
    expect(mailed.toSorted()).toEqual(tenants.toSorted());
  },
  600_000,
);
