/** The home page when the problems are unknown. The gateway is a stand-in with the answers of each test. */
import { type sendUnaryData, ServerCredentials, status } from '@grpc/grpc-js';
import type { Browser, Page } from 'playwright-core';
import { afterAll, beforeAll, beforeEach, expect, it, onTestFinished } from 'vitest';
import { contract } from '../../../shared/grpc/contract.ts';
import { createServer, listen } from '../../../shared/grpc/listen.ts';
import { ServiceProcess } from '../../kit/service-process.ts';
import { openPage, startBrowser, usualView, type View } from '../../harness/console/browser.ts';

/** The answer or the error of each method. All others answer with empty messages. */
let answers: Record<string, object | status>;
const gateway = createServer();
let site: ServiceProcess;
let browser: Browser;

beforeAll(async () => {
  for (const { service } of [
    contract.AdminService,
    contract.AlertService,
    contract.ScheduleService,
    contract.StatisticsService,
  ]) {
    const handlers = Object.keys(service).map((name) => [
      name,
      (_call: unknown, done: sendUnaryData<object>) => {
        const answer = answers[name] ?? {};
        if (typeof answer === 'number') done({ code: answer, details: 'it went wrong' });
        else done(null, answer);
      },
    ]);
    gateway.addService(service, Object.fromEntries(handlers) as never);
  }
  const port = await listen(gateway, '127.0.0.1', 0, ServerCredentials.createInsecure());
  site = new ServiceProcess(['console', '--target', `127.0.0.1:${port}`, '--listen', '127.0.0.1:0']);
  browser = await startBrowser();
});

beforeEach(() => void (answers = {}));

afterAll(async () => {
  await browser.close();
  site.kill();
  gateway.forceShutdown();
});

async function openHome(view: View = usualView): Promise<Page> {
  const { page, context } = await openPage(browser, view);
  onTestFinished(() => context.close());
  await page.goto(`http://${await site.address()}/`);
  return page;
}

it.each([
  [{ ListProblems: { unknown_partitions: 2 } }, 'There is no recent report on 2 partitions'],
  [{ ListProblems: status.UNAVAILABLE }, 'This is old'],
  [{ ListProblems: status.PERMISSION_DENIED }, 'it went wrong'],
  [{ ListQueues: { missing: ['tracker-2:7410'] } }, 'Without the trackers at tracker-2:7410'],
  [{ ListQueues: status.UNAVAILABLE }, 'This is old'],
])('takes back that nothing is wrong after %j', async (later, text) => {
  const page = await openHome();
  await page.getByText('Nothing is wrong now.').waitFor();
  answers = later;
  await page.getByText(text).first().waitFor();
  expect(await page.getByText('Nothing is wrong now.').count()).toBe(0);
});

it('words problems in the language of the page, and those of a later release as they come', async () => {
  const waiting = { kind: 'BACKLOG_OLD', node_group: 'etl', count: 3, values: { reason: 'WAIT_REASON_NO_FREE_SLOT' } };
  const later = Array.from({ length: 11 }, (_, i) => ({ kind: 'LATER', subject: `${i}`, message: `Problem ${i}` }));
  answers = { ListProblems: { problems: [{ ...waiting, stale: true }, ...later] } };
  const page = await openHome({ ...usualView, language: 'zh-CN' });
  await page.getByRole('link', { name: '还有 2 条' }).waitFor();
  const [first, second] = await page.locator('.problems li').allTextContents();
  expect(first).toBe(
    'etl  分组 etl 有 3 次到期的运行无法开始 所有执行节点都在忙 · 有空闲槽位时即开始。增加执行节点可以缩短等待。近期无报告查看',
  );
  expect(second?.trim()).toBe('Problem 0 查看');
});
