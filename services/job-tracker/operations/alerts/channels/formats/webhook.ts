/** The body of Alertmanager's webhooks, version 4, so that its receivers work. */
import { createHash, createHmac } from 'node:crypto';
import type { TemplateValues } from '../../../../../../shared/catalog/body-template.ts';
import type { Notice, NoticeItem } from '../notice.ts';
import { fitNotice, hasAtMost } from './fit-notice.ts';
import { fieldsOf, type HttpFormat } from './format.ts';
import { factLines, wordsOf } from './texts.ts';

type Pairs = Readonly<Record<string, string>>;

/** Alertmanager's end of an alert that still fires. */
const noEnd = '0001-01-01T00:00:00Z';

/** Maximum size of `text` in a template. Teams takes 28 KB in all. */
const maxTextBytes = 12_000;

/** Has the news of a thread. */
export const webhook: HttpFormat = formatOf(false);
/** Has all alerts of one kind and group, with the keys and fingerprints that Alertmanager would give them. */
export const alertmanager: HttpFormat = formatOf(true);

function formatOf(isWhole: boolean): HttpFormat {
  return {
    request({ signWith, language, headers, fill }, notice, now) {
      const fields = bodyOf(notice, language, isWhole);
      const body = fill ? fill(valuesOf(notice, fields, language)) : JSON.stringify(fields);
      const seconds = Math.floor(now / 1_000);
      const signature = createHmac('sha256', signWith).update(`${seconds}.${body}`).digest('hex');
      return {
        body,
        headers: { ...headers, ...(signWith !== '' && { 'lts-signature': `t=${seconds},v1=${signature}` }) },
      };
    },
    refusalIn(body) {
      // Receivers answer what they like. These are the forms in which chat services report an error with status 200.
      const { ok, errcode } = fieldsOf(body);
      const isRefused = ok === false || (typeof errcode === 'number' && errcode !== 0);
      return isRefused ? { remedy: 'check the log of the receiver; a chat service needs its own format' } : undefined;
    },
  };
}

type Body = Record<string, unknown> & { status: string; groupKey: string };

function bodyOf(notice: Notice, language: string, isWhole: boolean): Body {
  const { cluster, channel, level, items, omitted, threadId, consoleUrl } = notice;
  // Of an ended and a new series of the same failures, the open one comes first and counts.
  const unique = new Map<string, NoticeItem>();
  for (const item of items) if (!unique.has(item.key)) unique.set(item.key, item);
  const alerts = isWhole
    ? Array.from(unique.values(), (item) => alertOf(item, cluster, language)).map((each) => ({
        ...each,
        fingerprint: fingerprintOf(each.labels),
      }))
    : items.map((item) => alertOf(item, cluster, language));
  const { kind: alertname = '', node_group: group } = items[0]?.labels ?? {};
  const groupLabels = { alertname, cluster, ...(isWhole && group && { node_group: group }) };
  const pairs = Object.entries(groupLabels).map(([name, value]) => `${name}="${value}"`);
  return {
    receiver: channel,
    status: level === 'solved' ? 'resolved' : 'firing',
    alerts,
    groupLabels,
    commonLabels: commonPairs(alerts.map(({ labels }) => labels)),
    commonAnnotations: commonPairs(alerts.map(({ annotations }) => annotations)),
    externalURL: consoleUrl,
    version: '4',
    groupKey: isWhole ? `{}:{${pairs.join(', ')}}` : `{}/{thread="${threadId}"}:{cluster="${cluster}"}`,
    truncatedAlerts: omitted,
  };
}

/** FNV-1a with 64 bits over the sorted names and values, each followed by the byte 255. */
function fingerprintOf(labels: Pairs): string {
  let hash = 0xcbf29ce484222325n;
  for (const text of Object.entries(labels)
    .toSorted(([a], [b]) => (a < b ? -1 : 1))
    .flat())
    for (const byte of [...Buffer.from(text), 255]) hash = BigInt.asUintN(64, (hash ^ BigInt(byte)) * 0x100000001b3n);
  return hash.toString(16).padStart(16, '0');
}

function valuesOf(notice: Notice, { status, groupKey }: Body, language: string): TemplateValues {
  const render = ({ title, items, omitted }: Notice): { title: string; text: string } => {
    const parts = items.map((item) => [item.headline, ...factLines(item, language), item.url].join('\n').trim());
    return { title, text: [...parts, ...(omitted > 0 ? [wordsOf(language).more(omitted)] : [])].join('\n\n') };
  };
  const { level, cluster, items } = notice;
  return {
    ...fitNotice(notice, render, ({ text }) => hasAtMost(maxTextBytes)(text)),
    status,
    action: level === 'solved' ? 'resolve' : 'trigger',
    severity: level === 'solved' ? 'info' : level,
    key: createHash('sha256').update(groupKey).digest('hex'),
    url: items[0]?.url ?? '',
    cluster,
  };
}

function alertOf(item: NoticeItem, cluster: string, language: string) {
  const { labels, headline, count, since, solvedAt, url, key } = item;
  return {
    status: solvedAt > 0 ? 'resolved' : 'firing',
    labels: { alertname: labels['kind'] ?? '', cluster, ...labels },
    annotations: { summary: headline, description: factLines(item, language).join('\n'), count: String(count) },
    startsAt: new Date(since).toISOString(),
    endsAt: solvedAt > 0 ? new Date(solvedAt).toISOString() : noEnd,
    generatorURL: url,
    fingerprint: key,
  };
}

function commonPairs([first = {}, ...others]: readonly Pairs[]): Pairs {
  return Object.fromEntries(
    Object.entries(first).filter(([name, value]) => others.every((each) => each[name] === value)),
  );
}
