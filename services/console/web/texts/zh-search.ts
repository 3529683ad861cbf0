import type { enSearch } from './en-search.ts';

const schedules = (count: number): string => `${count.toLocaleString('zh-CN')} 个定时计划`;

/** Simplified Chinese texts for searches and for actions on their results. */
export const zhSearch = {
  search: {
    contains: '包含',
    inRuns: '任务、标题、类型或消息',
    inSchedules: '任务、标题、类型或分组',
    inPayloads: '同时搜索任务数据',
    runsOfKey: '此键的运行',
    asKey: (text) => `查找键“${text}”的运行`,
    runsWith: '包含此文本的运行',
    schedulesWith: '包含此文本的定时计划',
    exactFirst: '任务 ID 完全相同的运行排在最前。',
    asPart: (text) => `查找所有包含“${text}”的运行`,
    itsSchedules: '符合此搜索的定时计划',
    butNoPayloads: '符合此搜索的定时计划（不搜索任务数据）',
    elsewhere: (count, text) => `也包括任务不以“${text}”开头的 ${count.toLocaleString('zh-CN')} 个`,
    ranSince: (count) =>
      `未启动任何运行：这 ${count.toLocaleString('zh-CN')} 个失败运行的任务此后都已运行过，可能再次失败。`,
    laterFailures: '之后的失败',
    exactNames: '名称必须完全一致，区分大小写。',
    future: '开始时间尚未到来。',
    itsRuns: '符合此搜索的运行',
    next: '即将触发',
    overdue: '已逾期',
    mayBeMore: '下一页可能还有符合条件的结果。',
    unknown: '无法识别地址中的这个筛选条件',
    without: '去掉该条件后显示',
    swapped: '结束时间必须晚于开始时间。跨夜时，请把开始时间设为前一天。',
    ofParts: '子任务随其所属的运行一起重新运行。',
    tooMany: (max) => `符合条件的超过 ${max.toLocaleString('zh-CN')} 个，未做任何更改。请缩小筛选范围。`,
  },
  changeAll: {
    suspend: {
      button: '全部暂停',
      title: (count) => `暂停 ${schedules(count)}？`,
      help: '恢复之前不再触发。等待中的运行将被取消，正在执行的会继续。',
      none: '没有符合条件且已启用的定时计划。',
      done: (count) => `已暂停 ${schedules(count)}。`,
    },
    resume: {
      button: '全部恢复',
      title: (count) => `恢复 ${schedules(count)}？`,
      help: '无论由谁暂停，它们都将重新触发。',
      none: '没有符合条件且已暂停的定时计划。',
      done: (count) => `已恢复 ${schedules(count)}。`,
    },
  },
} satisfies typeof enSearch;
