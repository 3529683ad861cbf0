import { describe, expect, it, onTestFinished } from 'vitest';
import { parse } from 'yaml';
import { checkedEntry, withSecretsHidden, withSecretsKept } from '../../../shared/catalog/entries.ts';
import { kindNamed } from '../../../shared/catalog/kinds.ts';
import type { Channel__Output } from '../../../shared/grpc/generated/lts/v1/Channel.ts';
import {
  type NoticeReceiverFixture,
  type ReceiverFormat,
  startNoticeReceiver,
} from '../../kit/channels/notice-receiver.ts';
import { sampleChannel } from '../../kit/channels/sample-notice.ts';
import { startSmtpServer } from '../../kit/channels/smtp-server.ts';
import { failing, ToldChannel } from '../../kit/channels/told-channel.ts';
import { blocksOf } from '../../rules/blocks.ts';

async function channelOf(
  format: ReceiverFormat,
  fields: Partial<Channel__Output> = {},
): Promise<[ToldChannel, NoticeReceiverFixture]> {
  const receiver = await startNoticeReceiver(format);
  onTestFinished(() => receiver.stop());
  return [new ToldChannel({ ...sampleChannel(format, '', fields), url: receiver.url }), receiver];
}

/** Returns each body as the number of its key, its status, and its alerts with a + if they fire. */
function linesOf({ accepted }: NoticeReceiverFixture): string[] {
  const keys = [...new Set(accepted.map(({ json }) => json.groupKey as string))];
  return accepted.map(({ json: { groupKey, status, alerts } }) => {
    const members = (alerts as { status: string; labels: { subject: string } }[]).map(
      (each) => `${each.status === 'firing' ? '+' : '-'}${each.labels.subject}`,
    );
    return [keys.indexOf(groupKey), status, ...members].join(' ');
  });
}

describe('a webhook', () => {
  it('resolves a key only when nothing fires under it, and ends each problem under the key of its start', async () => {
    const [channel, receiver] = await channelOf('webhook');
    for (const open of ['ab', 'b', 'bc', '']) await channel.play(10, ...Array.from(open, (name) => failing(name)));
    expect(linesOf(receiver)).toEqual([
      '0 firing +a +b',
      '0 firing -a',
      '1 firing +c',
      '0 resolved -b',
      '1 resolved -c',
    ]);
  });

  it('names each of 60 problems', async () => {
    const [channel, receiver] = await channelOf('webhook');
    await channel.play(1, ...Array.from({ length: 60 }, (_, i) => failing(`t${i}`)));
    expect(new Set(linesOf(receiver).join(' ').match(/\+\w+/g)).size).toBe(60);
  });

  it('gets a failure that is already over as firing first', async () => {
    const [channel, receiver] = await channelOf('webhook');
    await channel.play(10, failing('a', { kind: 'FAILED', count: 1, solvedAt: channel.clock.now() + 1 }));
    expect(linesOf(receiver)).toEqual(['0 firing +a', '0 resolved -a']);
  });
});

describe('the templates of the manual', () => {
  const cause = '", "x": {{url}} {{secret.a}} $& \\ [a](b)';
  const bodiesOf = async (name: string): Promise<NoticeReceiverFixture['requests']> => {
    const file = blocksOf('docs/operations/alerts.md').find((each) => each.file === 'templates.yaml');
    const { channels } = parse(file?.text ?? '') as { channels: (Channel__Output & { name: string })[] };
    const [channel, receiver] = await channelOf(
      'webhook',
      channels.find((each) => each.name === name),
    );
    receiver.fault = () => [202, ''];
    await channel.play(1, failing('a', { cause }));
    await channel.play(1);
    return receiver.requests;
  };

  it('open and resolve one alert of PagerDuty', async () => {
    const [first, last] = await bodiesOf('pager');
    expect(first?.json).toMatchObject({
      event_action: 'trigger',
      dedup_key: expect.stringMatching(/^\w{1,255}$/),
      payload: { severity: 'warning', custom_details: { text: expect.stringContaining(cause) } },
    });
    expect(last?.json).toMatchObject({ event_action: 'resolve', dedup_key: first?.json.dedup_key });
  });

  it('give Teams the text of jobs in an element without Markdown', async () => {
    const [first] = await bodiesOf('teams');
    expect(first?.json.attachments[0].content.body[0].inlines).toEqual([
      { type: 'TextRun', text: expect.stringContaining(cause) },
    ]);
  });

  it('send their headers', async () => {
    expect((await bodiesOf('own'))[0]?.headers.authorization).toBe('Bearer TOKEN');
  });
});

it('headers and templates are hidden, also in errors, and kept when their hidden form is applied', async () => {
  const [kind, key] = [kindNamed('channel'), 'k3y-of-the-receiver-0123456789'];
  const own = { headers: { Authorization: `Bearer h${key}` }, body_template: `{"key":"t${key}"}` };
  const stored = checkedEntry(kind, 'ops', { format: 'webhook', url: 'http://127.0.0.1/', ...own });
  const shown = withSecretsHidden(kind, stored);
  expect(withSecretsKept(kind, checkedEntry(kind, 'ops', shown), stored)).toEqual(stored);
  const [channel, receiver] = await channelOf('webhook', own);
  receiver.fault = () => [401, `bad: h${key} t${key}`];
  await channel.play(1, failing('a'));
  expect(channel.state.failure?.error).toContain('401');
  expect(JSON.stringify([shown, channel.state])).not.toContain(key);
  for (const body_template of ['{"a": {{title}}}', '"{{titel}}"'])
    expect(() => checkedEntry(kind, 'ops', { ...stored, body_template })).toThrow('body_template');
});

it.each([failing('a', { cause: 'forbidden' }), failing('forbidden')])(
  'a refused word in %j blocks no channel',
  async (problem) => {
    const [channel, receiver] = await channelOf('dingtalk');
    receiver.fault = ({ body }) => [200, { errcode: body.includes('forbidden') ? 430_102 : 0 }];
    await channel.play(2, problem);
    await channel.play(3, problem, { kind: 'NO_WORKER', node_group: 'pay', cause: 'none is connected' });
    const arrived = receiver.requests.map(({ body }) => body).filter((body) => !body.includes('forbidden'));
    expect(arrived).toEqual([
      expect.stringContaining('refused the text'),
      expect.stringContaining('none is connected'),
    ]);
  },
);

it('a recipient that is put off gets each mail later, and the others get it once', async () => {
  const server = await startSmtpServer({ tls: 'none', isRelay: true });
  onTestFinished(() => server.stop());
  const channel = new ToldChannel(
    sampleChannel('mail', server.url, { mail_to: ['ada@example.com', 'bob@example.com'] }),
  );
  server.busy = ['bob@example.com'];
  await channel.play(1, failing('a'));
  await channel.play(1);
  expect(channel.state.failure).toMatchObject({ isPartial: true });
  server.busy = [];
  await channel.play(10);
  const mails = server.mails.map(({ to, subject }) => `${to.join()} ${subject.includes('Solved')}`);
  expect(mails.map((each) => each.replace('@example.com', ''))).toEqual([
    'ada false',
    'ada true',
    'bob false',
    'bob true',
  ]);
  expect(channel.state.failure).toBeUndefined();
});
