/** Chinese for the texts that servers and workers write in English. */
import type { WaitReason } from '../../../../shared/grpc/generated/lts/v1/WaitReason.js';
import type { ProblemKindName } from '../../../../shared/problems/problem-kinds.js';

/** The meaning and the remedy of each reason for waiting. */
const reasons: Record<Exclude<WaitReason & string, 'WAIT_REASON_UNSPECIFIED'>, string> = {
  WAIT_REASON_NO_WORKER: '请为该分组启动一个执行节点。',
  WAIT_REASON_NO_RUNNER: '请启动一个带有该类型处理函数的执行节点，或检查类型是否写错。',
  WAIT_REASON_NO_FREE_SLOT: '有空闲槽位时即开始。增加执行节点可以缩短等待。',
  WAIT_REASON_NOT_DUE: '到时间后即开始。',
  WAIT_REASON_RETRY_BACKOFF: '上一次尝试失败了，重试间隔过后再次开始。',
  WAIT_REASON_BEHIND_OTHERS: '同一分组中优先级更高或更早就绪的任务先开始。',
  WAIT_REASON_SAME_TASK_RUNNING: '同一任务的前一次运行结束后即开始。',
  WAIT_REASON_NOT_OWNER: '通常几秒内完成，无需处理。',
  WAIT_REASON_STORE_LOCKED: '请停止占用存储文件的其他进程。',
  WAIT_REASON_LOADING: '队列载入后即继续，无需处理。',
  WAIT_REASON_STORE_AWAY: '请检查数据库和网络。恢复后任务自动继续。',
  WAIT_REASON_PAUSED: '在“分组”页恢复该分组后即开始。',
  WAIT_REASON_CALENDAR: '只在日历的开放时间触发。请检查日历是否存在及其规则。',
  WAIT_REASON_MAX_RUNNING: '有任务结束时即开始。可在“分组”页提高并发上限。',
  WAIT_REASON_START_RATE: '可在“分组”页提高每秒启动数。',
  WAIT_REASON_WORKERS_DRAINED: '请在“节点”页恢复派发，或再启动一个执行节点。',
  WAIT_REASON_SUSPENDED: '恢复该定时计划后才会再触发。',
  WAIT_REASON_RUNS_ENDING: '该任务的大量运行正在分批取消，无需处理。',
  WAIT_REASON_STOPPING: '已要求停止，但其代码仍在运行。',
  WAIT_REASON_RESULT_REFUSED: '请检查执行节点上报的结果及其权限。',
  WAIT_REASON_NO_NODE_FITS: '没有已连接的执行节点满足所要求的节点、标签或资源。',
  WAIT_REASON_NODE_BUSY: '符合条件的执行节点有空闲槽位时即开始。',
  WAIT_REASON_RESOURCES_IN_USE: '其他任务释放资源后即开始。',
  WAIT_REASON_RESOURCES_CLAIMED: '排在前面、需要较多资源的任务开始后即继续。',
  WAIT_REASON_KEPT_APART: '需要与其隔离的任务结束后即开始；增加执行节点可缩短等待。',
  WAIT_REASON_WORKERS_BLOCKED: '请重启阻塞的执行节点，或再启动一个执行节点。',
  WAIT_REASON_SLEEPS: '到时间或收到信号后继续。',
  WAIT_REASON_APPROVAL: '有人批准或拒绝后继续。',
  WAIT_REASON_KEY_RUNNING: '同一个键的任务结束后即开始。可在“分组”页修改该键的上限。',
  WAIT_REASON_KEY_RATE: '可在“分组”页提高该键的每秒启动数。',
  WAIT_REASON_KEY_TURN: '各个键轮流执行，该键更早的任务先开始。',
  WAIT_REASON_KEY_PAUSED: '在“分组”页恢复该键后即开始。',
  WAIT_REASON_PARTS: '所有子任务结束后即继续。',
};

/** The remedy of each kind of problem. Undefined where the cause is the message of a run, or a reason for waiting. */
const problems: Record<ProblemKindName, string | undefined> = {
  STORE_AWAY: '请检查数据库、网络和磁盘。',
  REGISTRY_AWAY: '请检查注册中心和网络。',
  PARTITION_UNOWNED: '请确认至少有一个 JobTracker 在运行并能连接存储。',
  PARTITION_SILENT: '其 JobTracker 可能卡住、连不上存储，或版本较旧。',
  DISK_LOW: '请释放磁盘空间。',
  DISK_FILLS: '请释放磁盘空间；若是存储本身在增长，请缩短保留期。',
  CHORE_FAILS: '请查看 JobTracker 的日志。',
  ACKS_NOT_DURABLE: '请在数据库中开启同步落盘。',
  ACKS_NOT_REPLICATED: '请为数据库配置同步副本。',
  STORE_REWOUND: '请核对最后一次保留的提交之后的任务，然后运行 lts store acknowledge。',
  LONG_SNAPSHOT: '请结束数据库中长时间未提交的事务。',
  CLOCK_OFFSET: '请同步各主机的时钟。',
  CLOCK_JUMPED: '请检查存储所在主机的时间同步。',
  PLAIN_TEXT_OPEN: '所有节点改用令牌后，请关闭明文连接。',
  ACCESS_EXPIRES: '请在到期前更新。',
  ACCESS_FILE_INVALID: '请修复或替换该文件。',
  ISSUER_UNCHECKED: '请在身份提供方的配置中指定签发者。',
  PROVIDER_UNAVAILABLE: '请检查身份提供方的地址和网络。',
  NODE_ID_SHARED: '请给每个执行节点不同的节点 ID。',
  TZDATA_DIFFERS: '请让所有 JobTracker 使用相同版本的 Node.js。',
  DRAIN_IGNORED: '请恢复其中一个，或再启动一个。',
  TRACKER_SLOW: '请给它更多 CPU，或增加 JobTracker。',
  CHANNEL_FAILING: '请检查通道的地址和密钥，并发送一条测试通知。',
  CALENDAR_ENDS: '请补充之后的节假日规则。',
  FAILSTORE_OLD: '请检查该网关能否连接 JobTracker。',
  NO_WORKER: undefined,
  BACKLOG_OLD: undefined,
  PAUSED: undefined,
  NODE_SICK: '它的连接已断开，或其线程被阻塞。',
  WORKER_GONE: '有执行节点未正常退出就消失了，见“节点”页。',
  SCHEDULE_OVERDUE: '请检查 JobTracker、存储和这些计划的日历。',
  SCHEDULE_FAILING: undefined,
  HANDLERS_HELD: '失败处理任务被拒绝，请检查其分组的积压上限。',
  WORKFLOW_HELD: '它已被挂起，或有失败的步骤等待决定。',
  APPROVAL_WAITS: undefined,
  RESULTS_STUCK: '没有已连接的接收方，或接收方多次拒绝了结果。',
  FAILURE_RATE: undefined,
  RUNS_LOST: undefined,
  FAILED: undefined,
  TIMED_OUT: undefined,
  SUCCEEDED: undefined,
  STARTS_LATE: '打开运行可查看它等待的原因。',
  RUNS_LONG: '打开运行可查看它的进度和日志。',
  NOT_SUCCEEDED: undefined,
};

export const explanations: Readonly<Record<string, string | undefined>> = { ...reasons, ...problems };

const nouns: Readonly<Record<string, string>> = { steps: '步骤', shards: '分片', items: '条目' };
const ends: Readonly<Record<string, string>> = { failed: '失败', succeeded: '成功', 'have ended': '已结束' };

/** Beginnings of the messages that the scheduler stores with runs. A test finds the words of each in its source. */
export const messagePatterns: readonly (readonly [RegExp, string])[] = [
  [/^timed out after (\d+) ms/, '运行超过 $1 毫秒，已超时'],
  [/; worker (\S+) did not report$/, '；执行节点 $1 没有上报'],
  [/^exit code (\d+)/, '退出码 $1'],
  [/^status (\d{3})$/m, '状态码 $1'],
  [/^the program was ended by (\w+)/, '程序被 $1 终止'],
  [/^the response lacks the expected text/, '响应中没有预期的文本'],
  [/^worker (\S+) left before it began$/, '执行节点 $1 在开始前已退出'],
  [/^worker (\S+) \(\S+\) was lost.*$/, '执行节点 $1 已丢失'],
  [/^worker (\S+) \(\S+\) let its lease of (\d+) ms run out.*$/, '执行节点 $1 的 $2 毫秒租约已过期'],
  [/^cancelled$/, '已取消'],
  [/^cancelled before it ran$/, '在运行前被取消'],
  [/^cancelled before its retry$/, '在重试前被取消'],
  [/^cancelled while it slept$/, '在休眠时被取消'],
  [/^cancelled: its schedule was suspended$/, '因定时计划暂停而取消'],
  [/^cancelled: its schedule was deleted$/, '因定时计划删除而取消'],
  [/^cancelled while run (.+) waited for its end$/, '因运行 $1 等待其结束而取消'],
  [/^run (\S+) has ended or was cancelled$/, '运行 $1 已结束或被取消'],
  [/^replaced by (\S+)$/, '被 $1 替换'],
  [/^covered by run (.+)$/, '被运行 $1 取代'],
  [/^run (\S+) is still active$/, '运行 $1 尚未结束'],
  [/^run (\S+) still waits for a worker$/, '运行 $1 仍在等待执行节点'],
  [/^not retried, because run (.+) was due/, '因运行 $1 已到期而不再重试'],
  [
    /^the queue is full: (\d+) of (\d+) runs wait behind run (\S+)$/,
    '队列已满：运行 $3 之后已有 $1 次在等待，上限为 $2',
  ],
  [/^missed: its schedule was late by more than (\d+) ms$/, '已错过：定时计划延迟超过 $1 毫秒'],
  [/^missed; and (?:at least )?(\d+) earlier times from (\S+) on$/, '已错过；自 $2 起另有 $1 次或更多'],
  [/(?<=已结束); held$/, '；已挂起'],
  [/^its newest run is still \w+$/, '最近一次运行尚未结束'],
  [/^its schedule is suspended$/, '其定时计划已暂停'],
  [/^there was no run$/, '没有任何运行'],
  [/^there was no run, and there is no such schedule$/, '没有任何运行，该定时计划也不存在'],
];

export function runMessage(text: string): string {
  const counted = text.replace(
    /^(\d+) of (\d+) (steps|shards|items) (failed|succeeded|have ended)/,
    (_all, some: string, count: string, noun: string, end: string) =>
      `${count} 个${nouns[noun]}中 ${some} 个${ends[end]}`,
  );
  return messagePatterns.reduce((said, [pattern, words]) => said.replace(pattern, words), counted);
}
