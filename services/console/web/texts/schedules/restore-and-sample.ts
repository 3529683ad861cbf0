import { preferences } from '../../state/preferences.ts';

const en = {
  restore: 'Restore',
  restoreTitle: (task: string): string => `Restore ${task}?`,
  restoreHelp:
    'It returns suspended, with its last definition. When you resume it, it fires no time that it has missed.',
  restored: (task: string): string => `${task} is restored, and suspended.`,
  restorable: 'Until the retention ends, you can restore it with its versions, under Deleted.',
  openDeleted: 'Open its page',
  coverage: 'The changed data is for',
  sample: 'A sample: only some of the data. The period stays as it is',
  wholePeriod: 'The whole period. This run counts as the run of the period',
  chooseCoverage: 'Say whether the changed data is for a sample or for the whole period.',
  period: 'Period',
  periodHint: 'Empty means the period that is shown below.',
  onePeriod: 'Name a single period.',
  notDue: 'This period is not due yet.',
};

const zh: typeof en = {
  restore: '还原',
  restoreTitle: (task) => `还原 ${task}？`,
  restoreHelp: '它将以最后的定义还原，并处于暂停状态。恢复后不会补触发错过的时间。',
  restored: (task) => `${task} 已还原，处于暂停状态。`,
  restorable: '在保留期结束前，可以在“已删除”中连同各版本一起还原。',
  openDeleted: '打开它的页面',
  coverage: '修改后的数据用于',
  sample: '抽样运行：只处理部分数据，周期状态保持不变',
  wholePeriod: '整个周期：这次运行算作该周期的运行',
  chooseCoverage: '请选择修改后的数据是用于抽样运行，还是用于整个周期。',
  period: '周期',
  periodHint: '留空表示下方显示的周期。',
  onePeriod: '请只填写一个周期。',
  notDue: '该周期尚未到期。',
};

/** The texts for restoring a schedule and for running a sample, in the language of the viewer. */
export const scheduleTexts: typeof en = preferences.value.language === 'zh-CN' ? zh : en;
