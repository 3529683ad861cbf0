import { preferences } from '../../state/preferences.js';

const en = {
  restore: 'Restore',
  restoreTitle: (task: string): string => `Restore ${task}?`,
  restoreHelp:
    'It returns suspended, with its last definition. When you resume it, it fires no time that it has missed.',
  restored: (task: string): string => `${task} is restored, and suspended.`,
  restorable: 'You can restore it on its page until the retention ends.',
  openDeleted: 'Open its page',
  sample: 'Sample: run a part of a period, and leave the period open',
  samplePeriod: 'Period of the sample',
  samplePeriodHint: 'Choose the part, such as one customer, with the payload or the parameters.',
  onePeriod: 'A sample runs one period. Name a single one.',
  notDue: 'This period is not due yet.',
};

const zh: typeof en = {
  restore: '还原',
  restoreTitle: (task) => `还原 ${task}？`,
  restoreHelp: '它将以最后的定义还原，并处于暂停状态。恢复后不会补触发错过的时间。',
  restored: (task) => `${task} 已还原，处于暂停状态。`,
  restorable: '在保留期结束前，可以在它的页面上还原。',
  openDeleted: '打开它的页面',
  sample: '抽样运行：真实执行，但只处理周期的一部分，该周期保持未完成',
  samplePeriod: '抽样运行的周期',
  samplePeriodHint: '请用载荷或参数选择要处理的部分，例如一个客户。',
  onePeriod: '抽样运行只针对一个周期，请只填写一个。',
  notDue: '该周期尚未到期。',
};

/** The texts for restoring a schedule and for running a sample, in the language of the viewer. */
export const scheduleTexts: typeof en = preferences.value.language === 'zh-CN' ? zh : en;
