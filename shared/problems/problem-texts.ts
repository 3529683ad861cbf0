/** The wording of problems and their addresses in the console. The console, the command and notices share them. */
import { counted } from '../text/counted.ts';
import type { ProblemKindName } from './problem-kinds.ts';

export const languages = ['en', 'zh-CN'] as const;
export type Language = (typeof languages)[number];

/** The fields of a problem that its wording needs. */
export interface WordedProblem {
  kind: string;
  node_group: string;
  subject: string;
  count: number;
  values: Readonly<Record<string, string>>;
  instance_id: string;
}

interface Words extends WordedProblem {
  group: string;
  /** The affected jobs, such as "task nightly in group etl". */
  jobs: string;
}

type Headline = string | ((words: Words) => string);
const runs = ({ count, values }: Words): string => `${values['at_least'] ? 'at least ' : ''}${counted(count, 'run')}`;
const zhRuns = ({ count, values }: Words): string => `${values['at_least'] ? '至少 ' : ''}${count} 次运行`;

/** The headline of each kind in English and in Chinese. */
const headlines: Record<ProblemKindName, readonly [Headline, Headline]> = {
  STORE_AWAY: ['The store is unavailable, so no job can start or finish', '存储不可用，任务无法开始或结束'],
  REGISTRY_AWAY: ['The registry cannot be reached, so no tracker can take over', '无法连接注册中心，不能故障转移'],
  PARTITION_UNOWNED: [
    (w) => `${counted(w.count, 'partition has', 'partitions have')} no owner`,
    (w) => `${w.count} 个分区没有所有者`,
  ],
  PARTITION_SILENT: [
    (w) => `No tracker reports on ${counted(w.count, 'partition')}`,
    (w) => `${w.count} 个分区没有状态报告`,
  ],
  DISK_LOW: ['The disk of the store is nearly full, so new jobs are refused', '存储磁盘将满，新任务被拒绝'],
  DISK_FILLS: ['The disk of the store will be full soon', '存储磁盘即将写满'],
  CHORE_FAILS: ['Maintenance of the store keeps failing', '存储的维护工作持续失败'],
  ACKS_NOT_DURABLE: ['A crash of the database can lose accepted jobs', '数据库崩溃可能丢失已接受的任务'],
  ACKS_NOT_REPLICATED: ['A failover of the database can lose accepted jobs', '数据库故障转移可能丢失已接受的任务'],
  REPLICA_ASYNC: ['The database has only asynchronous replicas', '数据库只有异步副本'],
  STORE_MOVED: ['The store has moved to another server', '存储已迁移到另一台服务器'],
  STORE_REWOUND: ['The store went back in time', '存储已回退到较早的状态'],
  LONG_SNAPSHOT: ['A long-running transaction in the database slows the queues', '数据库中的旧快照拖慢了队列'],
  CLOCK_OFFSET: ['The clocks of a tracker and the store differ', 'JobTracker 与存储的时钟不一致'],
  CLOCK_JUMPED: ['The clock of the store has jumped', '存储的时钟发生了跳变'],
  PLAIN_TEXT_OPEN: ['Some servers accept connections without TLS and tokens', '有服务器接受不带令牌的明文连接'],
  ACCESS_EXPIRES: ['A certificate or token expires soon', '证书或令牌即将过期'],
  ACCESS_FILE_INVALID: ['A file of an access folder cannot be used', '访问目录中有文件无法使用'],
  ISSUER_UNCHECKED: ['The issuer of tokens is not checked', '未校验令牌的签发者'],
  PROVIDER_UNAVAILABLE: ['An identity provider cannot be reached', '无法连接身份提供方'],
  NODE_ID_SHARED: ['Several workers have the same node id', '多个执行节点使用了相同的节点 ID'],
  TZDATA_DIFFERS: ['Trackers have different time zone rules', '各 JobTracker 的时区规则不同'],
  DRAIN_IGNORED: [
    'All trackers are drained, so they keep their partitions',
    '所有 JobTracker 都已停止派发，因此仍保留各自的分区',
  ],
  TRACKER_UNREACHABLE: ['A tracker is unreachable at its advertised address', '有 JobTracker 的公布地址无法访问'],
  TRACKER_WITHOUT_STORE: ['A tracker cannot use the store, while others can', '有 JobTracker 无法使用存储，其他的正常'],
  TRACKER_SLOW: [(w) => `Tracker ${w.subject} is overloaded`, (w) => `JobTracker ${w.subject} 负载过高`],
  CHANNEL_FAILING: [(w) => `Channel ${w.subject} cannot deliver notices`, (w) => `通道 ${w.subject} 无法发送通知`],
  CALENDAR_ENDS: [
    (w) => `Calendar ${w.subject} lists holidays only until ${w.values['until']}`,
    (w) => `日历 ${w.subject} 的规则只到 ${w.values['until']}`,
  ],
  HANDLERS_HELD: [
    (w) => `Failure handlers of group ${w.group} cannot start`,
    (w) => `分组 ${w.group} 的失败处理任务无法启动`,
  ],
  FAILSTORE_OLD: [
    (w) => `Gateway ${w.subject} keeps ${counted(w.count, 'request')} that it could not deliver`,
    (w) => `网关 ${w.subject} 积压了 ${w.count} 个未能发送的请求`,
  ],
  GATEWAY_CUT_OFF: [
    (w) => `Gateway ${w.subject} cannot reach any tracker`,
    (w) => `网关 ${w.subject} 无法连接 JobTracker`,
  ],
  GATEWAY_BACKLOG: [
    (w) => `Gateway ${w.subject} cannot forward ${counted(w.count, 'request')}`,
    (w) => `网关 ${w.subject} 有 ${w.count} 个请求无法转发`,
  ],
  GATEWAY_GONE: [(w) => `The cluster has lost ${counted(w.count, 'gateway')}`, (w) => `集群失去了 ${w.count} 个网关`],
  OUTBOX_REFUSED: [
    (w) => `Outbox ${w.subject} has ${counted(w.count, 'refused row')}`,
    (w) => `发件箱 ${w.subject} 有 ${w.count} 行被拒绝`,
  ],
  OUTBOX_OLD: [
    (w) => `Rows of outbox ${w.subject} have waited for more than 5 minutes`,
    (w) => `发件箱 ${w.subject} 中有行已等待超过 5 分钟`,
  ],
  RELAY_GONE: [(w) => `No relay reads outbox ${w.subject}`, (w) => `没有中继在读取发件箱 ${w.subject}`],
  TRACKER_GONE: [
    (w) => `The cluster has lost ${counted(w.count, 'tracker')}`,
    (w) => `集群失去了 ${w.count} 个 JobTracker`,
  ],
  RUN_STALLED: [(w) => `A run of ${w.jobs} makes no progress`, (w) => `${w.jobs} 的运行没有进展`],
  TASK_BLOCKED: [(w) => `Due runs of ${w.jobs} are blocked`, (w) => `${w.jobs} 的到期运行被阻塞`],
  FOLLOWER_MISSING: [
    (w) => `The downstream schedule ${w.subject} of group ${w.group} was not started`,
    (w) => `分组 ${w.group} 的后续调度 ${w.subject} 未被启动`,
  ],
  KEY_BLOCKED: [
    (w) => `Key ${w.subject} of group ${w.group} is blocked; ${w.count} waiting`,
    (w) => `分组 ${w.group} 的键 ${w.subject} 被阻塞；${w.count} 个在等待`,
  ],
  KEY_PAUSED: [
    (w) => `Key ${w.subject} of group ${w.group} is paused; ${w.count} waiting`,
    (w) => `分组 ${w.group} 的键 ${w.subject} 已暂停；${w.count} 个在等待`,
  ],
  TYPE_PAUSED: [
    (w) => `Type ${w.subject} of group ${w.group} is paused, and its jobs wait`,
    (w) => `分组 ${w.group} 的任务类型 ${w.subject} 已暂停，其任务在等待`,
  ],
  RETRIES_FAILING: [(w) => `Retries of ${w.jobs} keep failing`, (w) => `${w.jobs} 的重试持续失败`],
  CRASH_LOOP: [(w) => `Workers of group ${w.group} keep crashing`, (w) => `分组 ${w.group} 的执行节点反复崩溃`],
  NO_WORKER: [
    (w) => `No worker can run the next job of group ${w.group}; ${w.count} ready`,
    (w) => `没有执行节点能执行分组 ${w.group} 的下一个任务；${w.count} 个就绪`,
  ],
  BACKLOG_OLD: [
    (w) => `${counted(w.count, 'due run')} of group ${w.group} cannot start`,
    (w) => `分组 ${w.group} 有 ${w.count} 次到期的运行无法开始`,
  ],
  PAUSED: [
    (w) =>
      `Group ${w.group} is paused${w.values['paused_until'] ? ` until ${w.values['paused_until']}` : ''}${w.count > 0 ? `; ${w.count} ready` : ''}`,
    (w) =>
      `分组 ${w.group} 已暂停${w.values['paused_until'] ? `至 ${w.values['paused_until']}` : ''}${w.count > 0 ? `；${w.count} 个就绪` : ''}`,
  ],
  NODE_SICK: [
    (w) => `Worker ${w.subject} of group ${w.group} does not respond`,
    (w) => `分组 ${w.group} 的执行节点 ${w.subject} 没有响应`,
  ],
  WORKER_GONE: [
    (w) => `Group ${w.group} has lost ${counted(w.count, 'worker')}`,
    (w) => `分组 ${w.group} 失去了 ${w.count} 个执行节点`,
  ],
  SCHEDULE_OVERDUE: [
    (w) => `${counted(w.count, 'schedule')} of group ${w.group} did not fire on time`,
    (w) => `分组 ${w.group} 有 ${w.count} 个定时计划未按时触发`,
  ],
  SCHEDULE_FAILING: [(w) => `The last runs of ${w.jobs} have all failed`, (w) => `${w.jobs} 最近的运行连续失败`],
  PERIOD_OPEN: [
    (w) => `${w.count === 1 ? 'Period' : 'Periods'} ${w.values['open_periods']} of ${w.jobs} did not succeed`,
    (w) => `${w.jobs} 的周期 ${w.values['open_periods']} 尚未成功`,
  ],
  WORKFLOW_HELD: [(w) => `A workflow of ${w.jobs} waits for an operator`, (w) => `${w.jobs} 的工作流在等待人工处理`],
  APPROVAL_WAITS: [
    (w) =>
      w.subject === ''
        ? `${counted(w.count, 'further approval waits', 'further approvals wait')} in ${w.jobs}`
        : `${w.values['step'] ? `Step ${w.values['step']}` : 'A run'} of ${w.jobs} waits for an approval`,
    (w) =>
      w.subject === ''
        ? `${w.jobs} 另有 ${w.count} 项在等待审批`
        : `${w.jobs} ${w.values['step'] ? `的步骤 ${w.values['step']} ` : ''}在等待审批`,
  ],
  RESULTS_STUCK: [
    (w) => `${counted(w.count, 'result')} for group ${w.group} cannot be delivered`,
    (w) => `分组 ${w.group} 有 ${w.count} 个结果无法送达`,
  ],
  FAILURE_RATE: [
    (w) => `${w.count} of ${w.values['ended']} runs of ${w.jobs} failed in 10 minutes`,
    (w) => `${w.jobs} 在 10 分钟内的 ${w.values['ended']} 次运行中有 ${w.count} 次失败`,
  ],
  RUNS_LOST: [
    (w) => `${runs(w)} of ${w.jobs} ${w.count === 1 ? 'was' : 'were'} lost with a worker in 10 minutes`,
    (w) => `${w.jobs} 在 10 分钟内有 ${zhRuns(w)}随执行节点丢失`,
  ],
  FAILED: [(w) => `${runs(w)} of ${w.jobs} failed`, (w) => `${w.jobs} 有 ${zhRuns(w)}失败`],
  TIMED_OUT: [(w) => `${runs(w)} of ${w.jobs} timed out`, (w) => `${w.jobs} 有 ${zhRuns(w)}超时`],
  SUCCEEDED: [(w) => `${runs(w)} of ${w.jobs} succeeded`, (w) => `${w.jobs} 有 ${zhRuns(w)}成功`],
  STARTS_LATE: [
    (w) => `${runs(w)} of ${w.jobs} did not start within ${w.values['after']}`,
    (w) => `${w.jobs} 有 ${zhRuns(w)}在 ${w.values['after']} 内未开始`,
  ],
  RUNS_LONG: [
    (w) => `${runs(w)} of ${w.jobs} did not end within ${w.values['after']}`,
    (w) => `${w.jobs} 有 ${zhRuns(w)}在 ${w.values['after']} 内未结束`,
  ],
  NOT_SUCCEEDED: [
    (w) => `No run of ${w.jobs} has succeeded by ${w.values['deadline']}`,
    (w) => `${w.jobs} 到 ${w.values['deadline']} 仍没有成功的运行`,
  ],
};

/** Returns a problem as one sentence without a full stop. Undefined for a kind that only a later release knows. */
export function headlineOf(problem: WordedProblem, language: Language): string | undefined {
  if (!Object.hasOwn(headlines, problem.kind)) return undefined;
  const headline = headlines[problem.kind as ProblemKindName][languages.indexOf(language)] as Headline;
  if (typeof headline === 'string') return headline;
  const text = headline({ ...problem, group: problem.node_group, jobs: jobsOf(problem, language) });
  return text.replace(/^at least/, 'At least') + lastLogOf(problem, language);
}

/** Words the age of the last log line of a long run, as the end of a headline. Empty if the problem has none. */
function lastLogOf({ values: { last_log_minutes: age, slow } }: WordedProblem, language: Language): string {
  if (age === undefined) return '';
  const [minutes, hours] = [Number(age), Math.floor(Number(age) / 60)];
  if (language === 'en') {
    const ago = minutes === 0 ? 'less than a minute' : hours < 2 ? counted(minutes, 'minute') : counted(hours, 'hour');
    return slow ? `; the active run is slow, but logged ${ago} ago` : `; the last log line was ${ago} ago`;
  }
  const ago = minutes === 0 ? '不到 1 分钟' : hours < 2 ? ` ${minutes} 分钟` : ` ${hours} 小时`;
  return slow ? `；当前运行较慢，但在${ago}前仍有日志` : `；最后一行日志在${ago}前`;
}

function jobsOf(problem: WordedProblem, language: Language): string {
  const {
    kind,
    node_group: group,
    values: { task, title },
  } = problem;
  // These kinds are about one run. A task id that the scheduler has made says less than the type.
  const isByTask = task && ['RUN_STALLED', 'RETRIES_FAILING'].includes(kind) && !/^[\da-f-]{36}/.test(task);
  const [of, subject] = isByTask ? ['task', task] : [problem.values['of'], problem.subject];
  const name = `${subject}${title ? ` (${title})` : ''}`;
  if (language === 'en') return subject === '' ? `group ${group}` : `${of ?? 'task'} ${name} in group ${group}`;
  return subject === '' ? `分组 ${group}` : `分组 ${group} 的${of === 'type' ? '类型' : '任务'} ${name}`;
}

/** Returns the address of the page with the details, relative to the console. */
export function pageOf({ kind, node_group: group, subject, count, values, instance_id: id }: WordedProblem): string {
  const page = (path: string, filters: Record<string, string>): string => {
    const query = new URLSearchParams(Object.entries(filters).filter(([, value]) => value !== '')).toString();
    return query === '' ? path : `${path}?${query}`;
  };
  const runs = (state: string): string => page('runs', { group, [values['of'] ?? 'task']: subject, state });
  if (kind === 'NO_WORKER' || kind === 'BACKLOG_OLD') return runs('ready');
  if (kind === 'KEY_BLOCKED') return `runs/${id}`;
  if (kind.endsWith('PAUSED') || kind === 'HANDLERS_HELD' || kind === 'RESULTS_STUCK') return 'groups';
  if (kind === 'SCHEDULE_OVERDUE') return page('schedules', { group, state: 'overdue' });
  if (kind === 'PERIOD_OPEN') return page('schedules', { group, state: 'failing' });
  if (['CHANNEL_FAILING', 'STORE_REWOUND', 'STORE_MOVED'].includes(kind)) return 'alerts';
  if (kind === 'CALENDAR_ENDS') return page('calendars', { name: subject });
  if (kind === 'NOT_SUCCEEDED') return runs('');
  if (kind === 'APPROVAL_WAITS' && id === '')
    return page('runs', { group, type: 'lts.wait', state: 'waiting', parts: '1' });
  if (id === '' && values['of'] === undefined) return page('nodes', { group });
  if (id !== '' && count <= 1) return `runs/${id}`;
  return runs({ SUCCEEDED: 'succeeded', STARTS_LATE: 'ready', RUNS_LONG: 'running' }[kind] ?? 'failed');
}

/** Formats a time to the second, with its zone, such as "2026-12-31 06:00:00 Europe/Berlin". The empty zone is UTC. */
export function formatInstant(at: number, zone: string): string {
  const timeZone = zone || 'UTC';
  // Swedish dates are those of ISO 8601.
  return `${new Date(at).toLocaleString('sv-SE', { timeZone })} ${timeZone}`;
}
