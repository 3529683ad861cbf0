/** Remedies for the problems of jobs and workers. Problems of servers have theirs in the cause. */
import type { ProblemKindName } from './problem-kinds.ts';
import { type Language, languages } from './problem-texts.ts';

type Remedy = readonly [english: string, chinese: string];

const hung: Remedy = [
  'Read the log of the run, and cancel the run by its id if it hangs. If it is only slow, make its runner report progress',
  '查看该运行的日志；若已卡住，请按 ID 取消。若只是较慢，请让它报告进度',
];
const slow: Remedy = [
  'The run is still writing log lines, so let it finish. If it always takes this long, make its runner report progress, or allow it more time',
  '该运行仍在写日志，请等它结束。若它总是需要这么久，请让它报告进度，或给它留出更多时间',
];
const failed: Remedy = [
  'Fix the cause, then retry the failed runs, which keeps their finished work',
  '排除原因后重试失败的运行，已完成的工作会保留',
];
const late: Remedy = [
  'Use lts job explain to see why a run waits. Then add workers, raise the limit, or cancel a run that hangs',
  '查看运行等待的原因，然后增加执行节点、提高限制，或取消卡住的运行',
];
const crashed: Remedy = [
  'Look for the cause in the log of the worker, and restart it',
  '在执行节点的日志中查找原因，然后重新启动它',
];

const remedies: Partial<Record<ProblemKindName, Remedy>> = {
  RUN_STALLED: hung,
  TASK_BLOCKED: hung,
  KEY_BLOCKED: [
    'One run blocks the other jobs of this key. Fix its error, or cancel it by its id',
    '让占用该键的运行结束：排除其错误，或按 ID 取消它',
  ],
  RUNS_LONG: [
    'Read the log of the run, and cancel the run by its id if it hangs',
    '查看该运行的日志；若已卡住，请按 ID 取消',
  ],
  RETRIES_FAILING: [
    'Fix the cause before the retries run out, or cancel the run by its id',
    '在重试用尽前排除原因，或按 ID 取消该运行',
  ],
  NO_WORKER: ['Start a worker of the group that can run this job', '启动该分组中能执行此任务的执行节点'],
  BACKLOG_OLD: late,
  STARTS_LATE: late,
  PAUSED: ['Resume the group', '恢复该分组'],
  KEY_PAUSED: ['Resume the key', '恢复该键'],
  TYPE_PAUSED: ['Resume the type with lts queue resume --type', '用 lts queue resume --type 恢复该类型'],
  FOLLOWER_MISSING: [
    'Create the downstream schedule or correct its name in followers, then trigger the runs that it has missed',
    '创建该定时计划或更正其名称，然后补跑错过的部分',
  ],
  WORKFLOW_HELD: [
    'Open the run. Release the workflow if it is on hold, or retry, skip or mark as succeeded its failed step',
    '打开该运行，解除暂停或处理失败的步骤',
  ],
  NOT_SUCCEEDED: [
    'Check whether the last run has failed, is still running or never started',
    '检查最近的运行是已失败、仍在运行还是从未开始',
  ],
  TIMED_OUT: [
    'Check what the runs have done before you retry them. If they are only slow, raise execution_timeout',
    '重试前先确认这些运行已完成的工作。若只是较慢，请提高 execution_timeout',
  ],
  PERIOD_OPEN: [
    'Fix the cause, then retry the run or backfill the period. If it is not needed, dismiss it with lts schedule dismiss',
    '排除原因后重试该运行或补跑该周期；若不再需要，请用 lts schedule dismiss 忽略',
  ],
  FAILED: failed,
  SCHEDULE_FAILING: failed,
  FAILURE_RATE: failed,
  RUNS_LOST: crashed,
  CRASH_LOOP: crashed,
  NODE_SICK: crashed,
  WORKER_GONE: crashed,
};

/** Returns the remedy for a kind of problem, or the empty text. `values` are those of the problem. */
export function remedyOf(kind: string, language: Language, values: Readonly<Record<string, string>> = {}): string {
  return (values['slow'] ? slow : remedies[kind as ProblemKindName])?.[languages.indexOf(language)] ?? '';
}
