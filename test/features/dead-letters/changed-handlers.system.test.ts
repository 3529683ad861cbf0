import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { startMembers } from '../../../services/embedded/members.ts';
import { configOf } from '../../../services/embedded/settings.ts';
import { startJobTracker } from '../../../services/job-tracker/app.ts';
import { jobTrackerSettings } from '../../../services/job-tracker/config.ts';
import { settingsFor } from '../../../services/standalone/config.ts';
import { loggerOf } from '../../../shared/log/logger.ts';
import { Started } from '../../../shared/started.ts';
import { eventually } from '../../kit/eventually.ts';

// A test scheduler cannot show this: it looks for failures before it moves the time.
it('a failure gets its handler although the new entry changes before the tracker has looked for failures', async () => {
  const [dataDir, started] = [mkdtempSync(join(tmpdir(), 'lts-handlers-')), new Started()];
  onTestFinished(() => started.drain().then(() => rmSync(dataDir, { recursive: true })));
  const settings = settingsFor(jobTrackerSettings, configOf({}, [], dataDir), {});
  const tracker = started.add(await startJobTracker(settings, { log: loggerOf(undefined), inProcess: true }));
  const workers = { g: { bill: () => new Error('no card') } };
  const { client } = await startMembers(tracker.address, { workers }, { dataDir: false }, started);
  const apply = (handler_type: string): Promise<unknown> =>
    client.apply({
      owner: 'o',
      revision: 1,
      jobs: [],
      failure_handlers: [{ node_group: 'g', type: 'bill', handler_type }],
    });

  await apply('first');
  await expect(client.run({ task_id: 't', node_group: 'g', type: 'bill' })).rejects.toThrow('no card');
  const failedBy = Date.now();
  await eventually(() => Date.now() > failedBy + 10);
  await apply('second');
  await tracker.handleFailures();
  const { instances } = await client.list();
  expect(instances.filter(({ job }) => job?.task_id.startsWith('failure:'))).toHaveLength(1);
});
