import { type ClientRequest, get } from 'node:http';
import type { Browser } from 'playwright-core';
import { systemClock } from '../../../shared/time/clock.js';
import { openPage } from '../../console/browser.js';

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

/** Reads the same events as so many open pages. Returns what closes them. */
export async function openPages(address: string, count: number): Promise<() => void> {
  const open = (): Promise<ClientRequest> =>
    new Promise((resolve, reject) => {
      const request = get(address, { agent: false }, (answer) => {
        if (answer.statusCode !== 200) reject(new Error(`the console answers ${answer.statusCode}`));
        answer.resume().on('error', () => undefined);
        answer.once('data', () => resolve(request));
      });
      request.once('error', reject);
    });
  const requests = await Promise.all(Array.from({ length: count }, open));
  return () => {
    for (const request of requests) request.on('error', () => undefined).destroy();
  };
}
