import type { enFailures } from './en.ts';

const number = (count: number): string => count.toLocaleString('zh-CN');

/** Chinese texts about the states of failures, and the rows of Home. */
export const zhFailures: typeof enFailures = {
  states: { OPEN: '待处理', RETRYING: '重试中', REPAIRED: '已修复', DISMISSED: '已忽略' },
  failedAgain: '重试失败',
  countOf: (count, state) => `${count} 个${state}`,
  failure: '失败状态',
  anyState: '任意状态',
  openFailures: '待处理的失败',
  openCount: (count) => `${count} 个待处理`,
  noneOpen: '没有待处理的失败。',
  onlyNewest: (count) => `首页只读取最近 ${count} 次失败的运行。`,
  inBackoff: '等待下一次尝试',
  inBackoffLink: (count) => `${number(count)} 个任务已失败，稍后将再次尝试`,
  laterSuccess: '该定时计划之后的运行已成功',
  note: '备注',
  noteHint: '说明为何无需修复。备注随每次运行保存，并记入变更记录。',
  dismiss: '忽略',
  dismissAll: '全部忽略',
  dismissTitle: (count) => `忽略 ${number(count)} 个失败？`,
  dismissHelp:
    '被忽略的失败不再出现在首页，也不再使问题保持未解决，重新运行全部失败任务时会跳过它。其数据周期也会一并忽略。仍可在其页面重新运行。',
  dismissed: (count) => `已忽略 ${number(count)} 个失败`,
  nothingOpen: '这些失败都已处理。',
  runAllNow: '全部立即运行',
  runNowTitle: (count) => `立即重试 ${number(count)} 个任务？`,
  runNowHelp: '它们会排到所在分组的其他任务之前，但仍遵守所有限制。每个任务会用掉一次重试。',
  movedAhead: (count) => `已提前 ${number(count)} 个任务`,
  noBackoffs: '这些任务都没有在等待下一次尝试。',
  tookAtLeast: '耗时至少',
  durationHint: '30s、5m、2h',
  brief: {
    FAILED: ({ count }) => `${number(count)} 次运行失败`,
    TIMED_OUT: ({ count }) => `${number(count)} 次运行超时`,
    FAILURE_RATE: ({ count, values }) => `10 分钟内的 ${values['ended']} 次运行中有 ${count} 次失败`,
    RUNS_LOST: ({ count }) => `${number(count)} 次运行随执行节点丢失`,
    SCHEDULE_FAILING: () => '最近的运行连续失败',
    PERIOD_OPEN: ({ values }) => `周期 ${values['open_periods']} 尚未成功`,
    RETRIES_FAILING: () => '重试持续失败',
    STARTS_LATE: ({ count, values }) => `${number(count)} 次运行在 ${values['after']} 内未开始`,
    RUNS_LONG: ({ count, values }) => `${number(count)} 次运行在 ${values['after']} 内未结束`,
    NOT_SUCCEEDED: ({ values }) => `到 ${values['deadline']} 仍没有成功的运行`,
    WORKFLOW_HELD: () => '等待人工处理',
  },
};
