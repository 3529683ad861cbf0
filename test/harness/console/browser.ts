import { type Browser, type BrowserContext, chromium, type Page } from 'playwright-core';
import { systemPart } from '../../kit/system-parts.ts';

/** Ends what hangs. No busy machine needs it. */
const browserTimeoutMs = 180_000;

/** Starts the browser. It may run as root, and only what the tests serve is opened in it. */
export function startBrowser(): Promise<Browser> {
  return chromium.launch({ executablePath: systemPart('chromium'), args: ['--no-sandbox'] });
}

/** Addresses of the pages that every cluster has. */
export const listPages = [
  '',
  'runs',
  'failures',
  'types',
  'schedules',
  'schedules?view=day',
  'groups',
  'nodes',
  'alerts',
  'audit',
];

/** Browser settings under which a page is shown. */
export interface View {
  width: number;
  theme: 'light' | 'dark';
  language: 'en' | 'zh-CN';
}

export const usualView: View = { width: 1360, theme: 'light', language: 'en' };

/** A page with everything that it complained about: errors, messages of its console, and what the CSP refused. */
export interface WatchedPage {
  page: Page;
  context: BrowserContext;
  complaints: string[];
}

/** Opens a tab without any history. */
export async function openPage(browser: Browser, view: View = usualView): Promise<WatchedPage> {
  const context = await browser.newContext({
    viewport: { width: view.width, height: 850 },
    colorScheme: view.theme,
    locale: view.language,
    timezoneId: 'Europe/Lisbon',
    ignoreHTTPSErrors: true,
  });
  context.setDefaultTimeout(browserTimeoutMs);
  const page = await context.newPage();
  const complaints: string[] = [];
  page.on('console', (message) => complaints.push(`${message.type()}: ${message.text()}`));
  page.on('pageerror', (error) => complaints.push(String(error)));
  return { page, context, complaints };
}
