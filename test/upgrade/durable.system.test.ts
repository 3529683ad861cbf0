// System parts: postgres.
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { JobClient } from '../../services/job-client/index.ts';
import { lastingPort } from '../kit/ports.ts';
import { sized } from '../kit/sized.ts';
import { releasesWith, unpack } from './fixtures.ts';
import { Release } from './release.ts';
import { restored } from './restore.ts';
import { startDurableTracker } from './scenario-durable.ts';
import { effects, startRecordingWorker } from './scenario-state.ts';
import { Services } from './services.ts';

const lts = new Release();

// CI takes the oldest, whose stores pass the most migrations.
const releases = releasesWith('durable').slice(0, sized(1, Infinity));

describe.each(releases)('journals and replay marks of release %s', (release) => {
  it.each(['sqlite', 'postgres'] as const)(
    'continue on %s with the unfinished steps, unless they need waitForParts',
    async (kind) => {
      const { folder, printed } = unpack(release, `durable-${kind}`);
      onTestFinished(() => rmSync(folder, { recursive: true }));
      const [store, address] = [await restored(kind, folder), `127.0.0.1:${await lastingPort()}`];
      const services = new Services({ release: lts, folder, gates: join(folder, 'gates'), store, address });
      onTestFinished(() => services.killAll());
      await startDurableTracker(services);
      expect(await services.printAll(Object.keys(printed))).toMatchObject(printed);
      const before = effects(services, '').filter(Boolean);
      // These lines have the keys of their steps, which must stay the same.
      const unfinished = before.filter((line) => line.includes(' ship '));
      expect(unfinished).toHaveLength(2);

      const client = new JobClient({ trackers: [address] });
      onTestFinished(() => client.close());
      startRecordingWorker(services, 'durable-runners.js');
      await services.run('job signal --group work --task-id saga go --value parcel-9');
      const { instance_id } = await client.get({ node_group: 'work', task_id: 'failed' });
      await services.run(`job retry ${instance_id} --only-failed`);
      const tasks = ['saga', 'failed', 'cut'];
      const refused = ['phases', 'replays', 'skips'];
      await services.until(
        'all runs have ended',
        (count) =>
          tasks.every((task) => count(task, 'SUCCEEDED') === 1) && refused.every((task) => count(task, 'FAILED') === 1),
      );
      for (const task_id of refused)
        expect((await client.get({ node_group: 'work', task_id })).message).toMatch(
          /needs waitForParts.*worker of 0\.25\.0/,
        );
      const expected = [
        ...unfinished,
        'saga close {"city":"Zürich","at":"1970-01-01T00:00:00.000Z"} EXPIRED receipt-4711 parcel-9',
      ];
      expect(effects(services, '').filter(Boolean).slice(before.length).toSorted()).toEqual(expected.toSorted());
      expect(await lts.lts('store', 'check', '--data-dir', folder, ...store)).toMatchObject({ code: 0 });
    },
  );
});
