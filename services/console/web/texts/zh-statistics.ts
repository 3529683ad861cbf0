import type { enStatistics } from './en-statistics.ts';

/** Simplified Chinese texts for statistics. */
export const zhStatistics = {
  endedRuns: '已结束的运行',
  withoutParts: '不含子任务',
  withParts: '含子任务',
  endedAs: (succeeded, failed, lost) =>
    `成功 ${succeeded}，失败 ${failed}${lost === '0' ? '' : `，执行节点丢失 ${lost}`}`,
  usually: (waited, ran) => `通常等待 ${waited}，运行 ${ran}`,
  releaseOf: (name, group, time) => `${group} 的版本 ${name}，${time}`,
  noFailures: '这段时间内没有失败。',
  moreCauses: (count) => `还有 ${count.toLocaleString('zh-CN')} 个原因，请缩短时间范围。`,
  moreTypes: (count) => `还有 ${count.toLocaleString('zh-CN')} 个类型，请选择一个组。`,
  chooseLess: '请缩短时间范围或选择一个组以查看全部。',
  afterRelease: (duration, name, group, type) => `在 ${group} 发布 ${name} 之后 ${duration}，此后没有 ${type} 成功过`,
  firstInTime: '此时间范围内首次：',
  succeededSince: (count, type) => `此后成功次数（${type}）：${count}+`,
  partsSucceededSince: (count, type) => `此后子任务成功次数（${type}）：${count}+`,
  typeRules: {
    title: '规则和限制',
    paused: '已暂停',
    pause: {
      title: (type) => `暂停 ${type}？`,
      help: '恢复之前，该类型的任务都不会开始。正在运行的任务继续，新任务仍会被接受。',
      done: (type) => `${type} 已暂停。`,
    },
    resume: {
      title: (type) => `恢复 ${type}？`,
      help: '该类型等待中的任务可以开始。',
      done: (type) => `${type} 已恢复。`,
    },
    emptyLimit: '留空表示使用执行节点声明的限制（如有）',
    byOperator: (limit) => `${limit}（由运维人员设置）`,
    onFailure: '失败处理程序',
    onCancel: '取消处理程序',
  },
  typesWithParts: '这里的分片、步骤和其他子任务与运行一样计数。',
  developed: '变化趋势',
  whyFailed: '失败原因',
  ofCause: '原因',
  anyCause: '任意原因',
  waitedFor: '等待',
  medianAndP99: '一半更快；99% 更快',
} satisfies typeof enStatistics;
