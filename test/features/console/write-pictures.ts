// Writes the pictures of docs/guides/console.md: node dist/test/features/console/write-pictures.js
import { join } from 'node:path';
import { packageRoot } from '../../../shared/package-root.ts';
import { systemClock } from '../../../shared/time/clock.ts';
import { openPage, startBrowser, usualView } from '../../harness/console/browser.ts';
import { startSampleCluster } from '../../harness/console/clusters.ts';

const cluster = await startSampleCluster();
const browser = await startBrowser();
const { page } = await openPage(browser, { ...usualView, width: 1280 });
const { instance_id: report } = await cluster.client.get({ node_group: 'reports', task_id: 'sales-report' });
const { instance_id: restock } = await cluster.client.get({ node_group: 'warehouse', task_id: 'restock-by-hand' });
const pictures = [
  // The numbers of the last seconds come late.
  ['home', '', /[1-9]\d* succeeded/],
  ['run', `runs/${report}`, 'reading orders'],
  ['workflow', `runs/${restock}`, 'Norte is the cheapest'],
  ['schedules', 'schedules', 'Failing'],
  ['grid', 'schedules/finance/load-orders', 'Half done'],
] as const;
for (const [name, path, text] of pictures) {
  await page.goto(cluster.url + path);
  await page.getByText(text).first().waitFor();
  if (name === 'home') await page.getByText('No worker can run').waitFor();
  // The last runs of schedules come one after the other.
  await systemClock.sleep(2_000);
  await page.screenshot({ path: join(packageRoot, `docs/pictures/console-${name}.png`) });
}
await browser.close();
await cluster.stop();
process.exit();
