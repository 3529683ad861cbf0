import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { sampleItem, sampleNotice } from '../../../../../../test/kit/channels/sample-notice.ts';
import type { Notice } from '../notice.ts';
import { dingtalk } from './dingtalk.ts';
import { feishu } from './feishu.ts';
import type { HttpFormat } from './format.ts';
import { slack } from './slack.ts';
import { webhook } from './webhook.ts';
import { wecom } from './wecom.ts';

const bodyOf = (format: HttpFormat, notice: Notice, language = ''): string =>
  format.request({ url: new URL('https://hook.example'), signWith: '', language }, notice, 0).body ?? '';
const contentOf = (notice: Notice): string =>
  (JSON.parse(bodyOf(wecom, notice)) as { markdown: { content: string } }).markdown.content;
const noticeWith = (text: string): Notice =>
  sampleNotice({ items: [sampleItem({ headline: text, facts: [['Cause', text]] })] });

describe.each(Object.entries({ slack, dingtalk, wecom, feishu }))('the format %s', (_name, format) => {
  it('mentions nobody', () => {
    const body = bodyOf(format, noticeWith('<!channel> <@U123> <at id=all></at> <https://evil.example|here>'));
    expect(body).toContain('!channel');
    expect(body).not.toMatch(/<!|<@|<at|<https:\/\/evil/);
  });

  it('counts the items that it leaves out, in the language of the channel', () => {
    const items = Array.from({ length: 50 }, () =>
      sampleItem({ headline: '失败', facts: [['原因', '错'.repeat(200)]] }),
    );
    const body = bodyOf(format, sampleNotice({ items, omitted: 7, title: 'title' }), 'zh-CN');
    const shown = body.split('详情').length - 1;
    expect(shown).toBeGreaterThan(2);
    expect(body).toContain(`另有 ${57 - shown} 项`);
  });
});

describe('Markdown', () => {
  it('has no markup, link or mention from a job', () => {
    expect(contentOf(noticeWith('[a](http://b) *c* _d_ e_f `g` @all\n# www.h &lt; \\'))).toBe(
      [
        '🟠 **［a］(http：//b) ＊c＊ ＿d＿ e_f ｀g｀ ＠all ＃ www．h ＆lt; ＼**',
        'Cause: ［a］(http：//b) ＊c＊ ＿d＿ e_f ｀g｀ ＠all ＃ www．h ＆lt; ＼',
        '[Details](https://lts.example.com/runs?group=etl&state=failed)',
        '',
        'LTS',
      ].join('\n'),
    );
  });

  it('keeps headline and link within the 4,096 bytes of WeCom, and cuts no character', async () => {
    const texts = fc.string({
      unit: fc.constantFrom('*', '错', '😀', 'a'),
      minLength: 1,
      maxLength: 2_000,
      size: 'max',
    });
    await fc.assert(
      fc.property(texts, fc.nat(1_900), (text, length) => {
        const url = `https://lts.example.com/${'a'.repeat(length)}`;
        const item = sampleItem({
          headline: `job ${text}`,
          facts: Array.from({ length: 6 }, () => ['Cause', text]),
          url,
        });
        const content = contentOf(sampleNotice({ items: [item, item] }));
        expect(Buffer.byteLength(content)).toBeLessThanOrEqual(4_096);
        expect(Buffer.from(content).toString()).not.toContain('\ufffd');
        expect(content).toContain('**job ');
        expect(content).toContain(`(${url})`);
      }),
      { numRuns: 40 },
    );
  });
});

describe('the format webhook', () => {
  it('has the body of Alertmanager', () => {
    const solved = sampleItem({
      key: 'fedcba9876543210',
      labels: { kind: 'NO_WORKER', node_group: 'etl' },
      solvedAt: Date.parse('2026-03-01T07:00:00Z'),
    });
    expect(JSON.parse(bodyOf(webhook, sampleNotice({ items: [sampleItem(), solved], omitted: 2 })))).toEqual({
      version: '4',
      receiver: 'ops',
      status: 'firing',
      groupKey: expect.stringContaining('notice-1'),
      groupLabels: { cluster: 'default', alertname: 'FAILED' },
      commonLabels: { cluster: 'default', node_group: 'etl' },
      commonAnnotations: { summary: 'nightly_load has failed', description: 'Cause: exit code 1', count: '1' },
      externalURL: 'https://lts.example.com',
      truncatedAlerts: 2,
      alerts: [
        {
          status: 'firing',
          labels: { alertname: 'FAILED', cluster: 'default', ...sampleItem().labels },
          annotations: { summary: 'nightly_load has failed', description: 'Cause: exit code 1', count: '1' },
          startsAt: '2026-03-01T06:00:00.000Z',
          endsAt: '0001-01-01T00:00:00Z',
          generatorURL: 'https://lts.example.com/runs?group=etl&state=failed',
          fingerprint: '0123456789abcdef',
        },
        expect.objectContaining({ status: 'resolved', endsAt: '2026-03-01T07:00:00.000Z' }),
      ],
    });
  });
});
