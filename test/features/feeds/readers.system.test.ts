// System parts: chromium.
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import { durable } from '../../../services/task-tracker/index.ts';
import { newId } from '../../../shared/ids.ts';
import { openPage, startBrowser, usualView } from '../../harness/console/browser.ts';
import { Suite } from '../../harness/one-process/suite.ts';
import { eventually } from '../../kit/eventually.ts';
import { lastingPort } from '../../kit/ports.ts';

const suite = new Suite();
const gates = new Map<string, PromiseWithResolvers<void>>();
const gateOf = (id: string): PromiseWithResolvers<void> => gates.getOrInsert(id, Promise.withResolvers());
let gatewayUrl = '';

/** Its step emits half an answer, and fails once its gate is open. The next try emits the whole answer. */
const runners = durable(async ({ step, instanceId }) => {
  const answer = async ({ emit }: { emit: (value: unknown) => Promise<void> }): Promise<void> => {
    const isFirst = !gates.has(instanceId);
    const gate = gateOf(instanceId);
    await emit(isFirst ? '<b>half' : 'whole\n');
    await gate.promise;
    if (isFirst) throw new Error('overloaded');
    await emit({ n: 1 });
  };
  await step('llm', answer, { delay: 1 });
});

beforeAll(async () => {
  const httpListen = `127.0.0.1:${await lastingPort()}`;
  gatewayUrl = `http://${httpListen}/`;
  await suite.start('sqlite', { hasConsole: true, settings: { httpListen } });
  await suite.startWorker('agent', { nodeGroup: 'ai', runners });
});
afterAll(() => suite.stop());

it.each(['gateway', 'console'])('the %s serves a feed as events, live and after a Last-Event-ID', async (server) => {
  const id = await suite.submit(server, { node_group: 'ai' });
  const get = (headers = {}, run = id, query = ''): Promise<Response> =>
    fetch(`${server === 'gateway' ? gatewayUrl : suite.consoleUrl}runs/${run}/feed${query}`, { headers });
  const live = await get();
  expect(live.headers.get('content-type')).toBe('text/event-stream');
  let text = '';
  for await (const chunk of live.body?.pipeThrough(new TextDecoderStream()) ?? [])
    if ((text += chunk).includes('half')) gateOf(id).resolve();
  const events = text.split('\n\n').filter((event) => event.startsWith('id: '));
  const items = await Array.fromAsync(suite.client.followFeed({ instance_id: id }));
  expect(items.map(({ kind }) => kind).join()).toBe('begin,value,begin,begin,value,value,end');
  expect(events).toEqual(items.map((item) => `id: ${item.cursor}\ndata: ${JSON.stringify(item)}`));
  expect(events[1]).toBe('id: 1.2\ndata: {"kind":"value","cursor":"1.2","attempt":1,"step":"llm","value":"<b>half"}');
  const resumed = await get({ 'last-event-id': items[3]?.cursor }, id, '?after=1.1');
  expect(await resumed.text()).toBe(`${events.slice(4).join('\n\n')}\n\n`);
  const others = [
    get({}, id, '?after=end'),
    get({ 'last-event-id': 'x' }),
    get({}, newId()),
    get({ origin: 'http://other.example' }),
  ];
  expect((await Promise.all(others)).map(({ status }) => status)).toEqual([204, 400, 404, 403]);
});

it('lts job feed prints a feed until its end, and the console shows it live in both languages', async () => {
  const id = await suite.submit('shown', { node_group: 'ai' });
  const printed = suite.lts('job', 'feed', id);
  const browser = await startBrowser();
  onTestFinished(() => browser.close());
  const { page, complaints } = await openPage(browser);
  const shows = (text: RegExp): Promise<unknown> =>
    eventually(async () => text.test((await page.getByRole('log', { name: 'Feed' }).textContent()) ?? ''));
  await page.goto(`${suite.consoleUrl}runs/${id}`);
  await shows(/^1llm<b>half$/);
  gateOf(id).resolve();
  await shows(/^\dllmwhole\n\{"n":1\}\n$/);
  expect(complaints).toEqual([]);
  const chinese = await openPage(browser, { ...usualView, language: 'zh-CN' });
  await chinese.page.goto(page.url());
  await chinese.page.getByRole('log', { name: '实时输出' }).getByText('whole').waitFor();

  expect((await printed).trim().split('\n')).toEqual([
    ...[
      '--- begin: attempt 1, step llm',
      '[llm] "<b>half"',
      '--- begin: attempt 1, step llm',
      expect.stringMatching(/^--- begin: attempt \d, step llm$/),
    ],
    ...['[llm] "whole\\n"', '[llm] {"n":1}', '--- end: SUCCEEDED'],
  ]);
  const rest = await suite.lts('job', 'feed', id, '--after', '1.1', '-o', 'json');
  expect(JSON.parse(rest.split('\n')[0] ?? '')).toMatchObject({ kind: 'value', cursor: '1.2', value: '<b>half' });
});
