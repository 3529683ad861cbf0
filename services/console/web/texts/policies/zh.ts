import type { enPolicies } from './en.ts';

/** Simplified Chinese texts for the policies of a job. */
export const zhPolicies = {
  labels: {
    retries: '重试次数',
    retryDelay: '重试间隔',
    jitter: '抖动',
    timeout: '超时时间',
    workerLoss: '执行节点丢失',
    maxLost: '最多丢失次数',
    priority: '优先级',
    limitKey: '键',
    startWithin: '开始期限',
    feedback: '结果接收方',
    resources: '资源',
    period: '周期',
    overlap: '运行重叠',
    misfire: '错过的时间',
  },
  onlyDefaults: '全部为默认值',
  fixedPeriod: (from, until) => `${from} 至 ${until}`,
  period: (unit, offset, length) => {
    const name = { hour: '小时', day: '天', week: '周', month: '个月' }[unit] ?? unit;
    return offset === -length ? `前 ${length} ${name}` : `${length} ${name}，偏移 ${offset}`;
  },
  doubling: (delay) => `${delay}，逐次加倍`,
  noTimeout: '不限',
  workerLoss: { ON_WORKER_LOSS_FAIL: '不再尝试', ON_WORKER_LOSS_REQUEUE: '重新尝试' },
  sources: {
    job: (rule) => `${rule}（提交时指定）`,
    type: (rule) => `${rule}（来自任务类型）`,
    run: (rule) => `${rule}（来自添加它的运行）`,
  },
  blocking: {
    BLOCKING_STRATEGY_SERIAL: '排队等待',
    BLOCKING_STRATEGY_COVER_EARLY: '取消上一次',
    BLOCKING_STRATEGY_CONCURRENT: '允许',
  },
  misfire: { MISFIRE_ACTION_SKIP: '跳过', MISFIRE_ACTION_FIRE_ALL: '全部补跑' },
} satisfies typeof enPolicies;
