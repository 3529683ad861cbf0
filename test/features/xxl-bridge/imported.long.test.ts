import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { sourcePath } from '../../harness/import/sources.ts';
import { eventually } from '../../kit/eventually.ts';
import { XxlFixture } from './xxl-fixture.ts';

it('an executor gets imported jobs and their children as the dump has them', async () => {
  const xxl = await XxlFixture.start();
  onTestFinished(() => xxl.stop());
  const executor = await xxl.startWire('2.3', 'shop', [await xxl.startBridge('bridge', ['--allow-glue'])]);
  const file = join(xxl.cluster.folder, 'imported.yaml');
  writeFileSync(file, (await xxl.lts('import', 'xxl-job', sourcePath('xxl-job.sql'), '--zone', 'Asia/Shanghai')).out);
  expect((await xxl.lts('apply', file)).code).toBe(0);
  const runOf = (jobId: number) => eventually(() => executor.runs.find(({ request }) => request['jobId'] === jobId));

  await xxl.client.schedules.trigger({ node_group: 'shop', task_id: 'xxl-1' });
  const parent = await runOf(1);
  expect(parent.request).toMatchObject({ executorHandler: 'settle', executorParams: ` a),('b';\\ -- /*\r\n"c" ` });
  await parent.end(200);
  const child = await runOf(2);
  expect(child.request).toMatchObject({
    glueType: 'GLUE_SHELL',
    glueSource: '#!/bin/sh\necho "$1"\n',
    executorParams: 'x',
    broadcastTotal: 1,
  });
});
