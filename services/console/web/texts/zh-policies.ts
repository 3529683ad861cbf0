import type { enPolicies } from './en-policies.js';

/** Simplified Chinese texts for the policies of a job. */
export const zhPolicies = {
  policy: {
    fixedPeriod: (from, until) => `处理 ${from} 至 ${until} 的数据`,
    period: (unit, offset, length) => {
      const name = { hour: '小时', day: '天', week: '周', month: '个月' }[unit] ?? unit;
      return `处理 ${length} ${name}的数据，起点相对计划时间偏移 ${offset} ${name}`;
    },
    noRetry: '不重试',
    retries: (count, delay, isGrowing) =>
      `最多重试 ${count} 次，首次在 ${delay} 后${isGrowing ? '，之后每次间隔加倍' : ''}`,
    timeout: (duration) => `超过 ${duration} 会被停止`,
    noTimeout: '不限运行时间',
    atLeastOnce: '执行节点丢失后会重新运行',
    atMostOnce: '执行节点丢失后不再运行',
    priority: (priority) => `优先级 ${priority}（默认 100，数字小者先运行）`,
    limitKey: (key) => `与键 ${key} 的其他任务共享限制和轮次`,
    startWithin: (duration) => `${duration}内未开始则不再运行，记为失败`,
    feedback: (group) => `结果发送给 ${group}`,
    needs: (amounts) => `需要执行节点的资源 ${amounts}`,
    jitter: (share) => `每次重试最多提前 ${share}`,
  },
  blocking: {
    SERIAL: '上一次运行未结束时，下一次排队等待',
    DISCARD_LATER: '上一次运行未结束时，丢弃下一次',
    COVER_EARLY: '上一次运行未结束时，取消上一次',
    CONCURRENT: '允许同时运行',
  },
  misfire: {
    FIRE_ONCE: '错过的时间中，只补跑最近一次',
    SKIP: '错过的时间不再运行',
    FIRE_ALL: '错过的时间全部补跑',
  },
} satisfies typeof enPolicies;
