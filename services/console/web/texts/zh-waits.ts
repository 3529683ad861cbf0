import type { enWaits } from './en-waits.js';

/** Simplified Chinese texts of waits, checkpoints and signals. */
export const zhWaits: typeof enWaits = {
  asks: '等待审批',
  asked: '审批',
  awaitsSignal: (name) => `等待信号 ${name}`,
  pauses: '定时等待',
  deadline: '截止时间：',
  until: '等待至',
  thenSucceeds: '到期后视为成功。',
  thenFails: '到期后失败。',
  approve: '批准',
  reject: '驳回',
  approveTitle: (name) => `批准 ${name}？`,
  rejectTitle: (name) => `驳回 ${name}？`,
  comment: '审批意见',
  isFinal: '审批结果无法更改，并会连同意见一起记录。',
  approved: (by) => (by === '' ? '已批准' : `已由 ${by} 批准`),
  rejected: (by) => (by === '' ? '已驳回' : `已由 ${by} 驳回`),
  checkpoint: '检查点',
  durableSteps: '步骤',
  stepStates: {
    SUCCEEDED: '成功',
    FAILED: '失败',
    TIMED_OUT: '已超时',
    RETRYING: '等待重试',
    SLEEPING: '休眠中',
    WAITING: '等待信号',
    ABANDONED: '已放弃',
  },
  signals: '信号',
  unseenSignal: (name) => `${name}（未被接收）`,
};
