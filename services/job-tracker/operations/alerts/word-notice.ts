/** Puts items into words, in the language of their channel. */
import { createHash } from 'node:crypto';
import { remedyOf } from '../../../../shared/problems/remedies.ts';
import { goneKeptMs, problemKind } from '../../../../shared/problems/problem-kinds.ts';
import { formatInstant, headlineOf, type Language, pageOf } from '../../../../shared/problems/problem-texts.ts';
import { roughDuration } from '../../../../shared/time/duration.ts';
import type { Notice, NoticeItem } from './channels/notice.ts';
import { keyOf } from '../problems/problem.ts';
import { type Batch, maxNoticeItems, openFirst } from './batches.ts';
import { asTold, type Item } from './due-items.ts';

/** The parts of a notice that do not depend on its items. */
export type Envelope = Pick<Notice, 'id' | 'at' | 'cluster' | 'channel' | 'consoleUrl'> & { language: Language };

const words = {
  en: {
    solved: 'Solved: ',
    over: 'Already over: ',
    ended: 'Ended: ',
    stopped: 'No further failures: ',
    refused: 'left out, because the receiver refused the text; see lts problem list',
    more: (count: number) => ` (and ${count} more)`,
    since: 'Since',
    lasted: 'Lasted',
    cause: 'Cause',
    question: 'Question',
    deadline: 'Deadline',
    lastSuccess: 'Last success',
    task: 'Task',
    period: 'Period',
    openPeriods: 'Open periods',
    dismissal: 'a user has dismissed the failures that were still open',
    repair: 'all failed runs have been repaired',
    retry: 'all failed runs are being retried; a retry that fails is reported again',
    run: 'Run',
    remedy: 'Remedy',
    end: 'End',
    success: 'a later run has succeeded',
    quiet: 'no further run has failed for a while; the earlier runs stay failed unless you retry them',
    test: (channel: string) => `Test of channel ${channel}: notices arrive here`,
  },
  'zh-CN': {
    solved: '已恢复：',
    over: '已结束：',
    ended: '已结束：',
    stopped: '没有新的失败：',
    refused: '接收方拒绝了原文，已省略；请查看 lts problem list',
    more: (count: number) => `（另有 ${count} 项）`,
    since: '开始时间',
    lasted: '持续时间',
    cause: '原因',
    question: '审批事项',
    deadline: '截止时间',
    lastSuccess: '上次成功',
    task: '任务',
    period: '周期',
    openPeriods: '未完成的周期',
    dismissal: '用户已忽略尚未处理的失败',
    repair: '所有失败的运行都已修复',
    retry: '所有失败的运行都在重试；重试失败时会再次通知',
    run: '运行',
    remedy: '处理建议',
    end: '结束原因',
    success: '之后的运行已成功',
    quiet: '一段时间内没有再失败；这些运行在重试前仍为失败',
    test: (channel: string) => `通道 ${channel} 的测试：通知会发到这里`,
  },
} as const;

/** @param isWhole whether the notice has all items, each with labels that no other has */
export function wordNotice(
  { items: due, others }: Batch,
  { language, ...envelope }: Envelope,
  isWhole: boolean,
): Notice {
  const sorted = due.toSorted(openFirst);
  const items = sorted.slice(0, isWhole ? Infinity : maxNoticeItems).map((item) => {
    const worded = toNoticeItem(item, language, envelope.consoleUrl);
    const { kind, instance_id: run } = item.problem;
    return isWhole && run && problemKind(kind).perRun ? { ...worded, labels: { ...worded.labels, run } } : worded;
  });
  const [{ problem }] = [...sorted, ...others].toSorted(openFirst) as [Item];
  return {
    ...envelope,
    threadId: sorted[0]?.told?.threadId || envelope.id,
    title: `${items[0]?.headline}${due.length > 1 ? words[language].more(due.length - 1) : ''}`,
    level: problem.solvedAt > 0 ? 'solved' : problem.severity,
    items,
    omitted: due.length - items.length,
  };
}

/** Returns the forms of a notice for a receiver that refuses its text: without causes, and without any text of jobs. */
export function plainerNotices(notice: Notice, language: Language): Notice[] {
  const t = words[language];
  const short = notice.items.map((item): NoticeItem => ({ ...item, facts: [[t.cause, t.refused]] }));
  const bare = short.map((item): NoticeItem => {
    const { kind = '', subject: _subject, ...labels } = item.labels;
    const headline = `${item.solvedAt > 0 ? t.ended : ''}${kind}`;
    return { ...item, headline, labels: { kind, ...labels }, url: notice.consoleUrl };
  });
  return [
    { ...notice, items: short },
    { ...notice, title: bare[0]?.headline ?? '', items: bare },
  ];
}

/** Returns the word for an end. It is "solved" only if the fault is known to be gone. */
function endOf({ problem: { kind, values, since, solvedAt }, told }: Item): 'over' | 'stopped' | 'ended' | 'solved' {
  if (told?.isSolved !== false) return 'over';
  if (values['solved_by'] === 'quiet') return 'stopped';
  const isForgotten = kind.endsWith('_GONE') && solvedAt - since >= goneKeptMs;
  const isUnrepaired = values['solved_by'] === 'dismissal' || values['solved_by'] === 'retry';
  return isForgotten || isUnrepaired || problemKind(kind).mayEndBadly ? 'ended' : 'solved';
}

function toNoticeItem(item: Item, language: Language, consoleUrl: string): NoticeItem {
  const problem = asTold(item);
  const { kind, node_group, subject, rule, severity, since, count, cause, values, solvedAt } = problem;
  const t = words[language];
  const prefix = solvedAt === 0 ? '' : t[endOf(item)];
  const by = values['solved_by'] as 'success' | 'quiet' | 'dismissal' | 'repair' | 'retry' | undefined;
  const isApproval = kind === 'APPROVAL_WAITS';
  const facts = [
    [t.since, formatInstant(since, '')],
    [t.lasted, solvedAt > since && by !== 'quiet' ? roughDuration(solvedAt - since) : ''],
    [isApproval ? t.question : t.cause, cause],
    [t.deadline, isApproval && solvedAt === 0 ? (values['deadline'] ?? '') : ''],
    [t.lastSuccess, values['last_success'] ?? ''],
    [t.end, solvedAt > 0 && by !== undefined ? t[by] : ''],
    [t.task, values['task'] ?? ''],
    [t.period, values['period'] ?? ''],
    [t.openPeriods, solvedAt === 0 && kind !== 'PERIOD_OPEN' ? (values['open_periods'] ?? '') : ''],
    [t.run, problem.instance_id],
    [t.remedy, solvedAt === 0 ? remedyOf(kind, language, values) : ''],
  ] as const;
  const labels = Object.entries({ kind, node_group, subject, rule, severity });
  return {
    key: createHash('sha256').update(keyOf(problem)).digest('hex').slice(0, 16),
    labels: Object.fromEntries(labels.filter(([, value]) => value !== '')),
    headline: prefix + (headlineOf(problem, language) ?? kind),
    facts: facts.filter(([, value]) => value !== ''),
    count,
    since,
    solvedAt,
    url: linkTo(pageOf(problem), consoleUrl),
  };
}

/** Returns the notice of `lts alert test`. */
export function testNotice({ language, ...envelope }: Envelope): Notice {
  const { id, at, channel, consoleUrl } = envelope;
  const headline = words[language].test(channel);
  const labels = { kind: 'TEST', subject: channel, severity: 'info' };
  const item = { key: id.slice(-12).padStart(16, '0'), labels, headline, facts: [], count: 0, since: at, solvedAt: 0 };
  return {
    ...envelope,
    threadId: id,
    title: headline,
    level: 'info',
    items: [{ ...item, url: linkTo('alerts', consoleUrl) }],
    omitted: 0,
  };
}

function linkTo(page: string, consoleUrl: string): string {
  return consoleUrl === '' ? '' : `${consoleUrl.replace(/\/$/, '')}/${page}`;
}
