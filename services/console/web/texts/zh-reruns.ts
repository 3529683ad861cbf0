import type { enReruns } from './en-reruns.js';

/** Simplified Chinese texts for bulk retries and cancels. */
export const zhReruns = {
  rerun: {
    title: '重新运行',
    extent: '重新运行的范围',
    onlyFailed: '仅失败的部分：保留检查点及已成功的步骤、分片和子任务',
    fromStart: '全部，包括已成功的部分',
    startOver: '从头开始',
    ofCause: '由此原因失败的运行：',
    failedRunsAddress: '失败的运行',
    shares: '把本页地址发给他人，他们看到的内容相同。',
    ended: (ended, all) => `${all} 个中已结束 ${ended} 个`,
    all: '已启动',
    choices: { succeeded: '成功', failed: '再次失败', live: '未结束', others: '已取消' },
    starting: (left) => `还有 ${left} 个待启动，在此之前请勿关闭本页。`,
    left: (left) => `有 ${left} 个尚未启动。如果该数字不再变化，则发起人已关闭页面，或者请求被拒绝。`,
    goOn: '启动其余的',
    refused: (count) => `${count.toLocaleString('zh-CN')} 个任务未重新运行：`,
    whyRefused: {
      TASK_WAITS: '同一任务已有一次运行在等待',
      BACKLOG_FULL: '该分组等待的任务已达上限',
      DISK_LOW: '存储所在磁盘空间不足',
      TOO_MANY_CALLS: '集群的并发调用过多',
      NOT_CHANGEABLE: '工作可能已被撤销或已完成；请在该运行的页面重新运行以查看原因',
      NOT_FOUND: '定时计划已不存在，且没有保留任务内容',
    },
    noneYet: '没有处于此状态的运行。',
  },
  cancelChoice: '取消运行',
  cancelNone: '请选择要取消的内容',
  orderOfRuns: '按接受顺序排列，最新的在前。',
} satisfies typeof enReruns;
