import type { enPeriods } from './en-periods.ts';

/** Simplified Chinese texts for backfills, versions and forecasts of schedules. */
export const zhPeriods = {
  versions: '版本',
  noVersions: '没有保留任何版本。',
  timesInZone: (zone) => `时间按 ${zone} 显示`,
  calendarOnlyCloses:
    '日历不会增加触发日：它开放的日子（例如调休的周六）只有在表达式包含该日时才会触发。要完全按日历触发，请把星期写成 *。',
  firstVersion: '最初的定义',
  backToThis: '恢复到此版本',
  backTitle: (task) => `将 ${task} 恢复到以前的版本？`,
  backfill: '补跑一段时间…',
  backfillTitle: (task) => `补跑 ${task} 过去的时间`,
  runThem: '开始补跑',
  backfilled: (count) => `正在补跑 ${count.toLocaleString('zh-CN')} 个时间。`,
  wouldRun: (count, first, last, skipped) =>
    `${count === 0 ? '没有需要补跑的时间。' : `将补跑 ${count.toLocaleString('zh-CN')} 个：${first}${count === 1 ? '' : ` 至 ${last}`}。`}${skipped === '0' ? '' : `${skipped} 个已经运行过。`}`,
  atOnce: '同时运行的数量',
  alsoSucceeded: '包括已经成功的时间',
  views: { list: '列表', day: '全天分布' },
  view: '视图',
  next24Hours: '未来 24 小时',
  throughTheDay: '全天分布',
  allSchedules: '全部定时计划',
  allFires: (count) => `全部定时计划共触发 ${count} 次`,
  nothingFires: '这段时间内没有触发。',
  moreSchedules: (count) => `还有 ${count} 个定时计划会触发，请选择一个分组。`,
} satisfies typeof enPeriods;
