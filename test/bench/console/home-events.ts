import type { Browser } from 'playwright-core';
import { systemClock } from '../../../shared/time/clock.ts';
import { openPage } from '../../harness/console/browser.ts';

const settleMs = 3_000;

/** Address from which the home page of a console gets its events, without the address of the console. */
export async function homeEvents(browser: Browser, url: string): Promise<string> {
  const { page, context } = await openPage(browser);
  let address = '';
  page.on('request', (request) => {
    if (request.url().includes('/events?')) address = request.url().slice(url.length);
  });
  await page.goto(url);
  await page.waitForSelector('main h2');
  // Parts of the page that appear with the first data have calls of their own.
  await systemClock.sleep(settleMs);
  await context.close();
  return address;
}
