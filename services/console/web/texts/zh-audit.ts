import type { ChangeTarget, enAudit } from './en-audit.ts';

const words = (name: string, verb: string, object: (what: ChangeTarget) => string) => ({
  name,
  done: (what: ChangeTarget) => `${verb}了${object(what)}`,
  failed: (what: ChangeTarget) => `未能${verb}${object(what)}`,
});

const ofGroup = (group: string): string => (group === '' ? '' : `分组 ${group} 的`);
const schedule = ({ target, group }: ChangeTarget): string => `${ofGroup(group)}定时计划 ${target}`;
const jobs = ({ target, group, tasks, count }: ChangeTarget): string => {
  const names = tasks.join('、') + (tasks.length === 5 && count > 5 ? ' 等' : '');
  if (count > 1) return `${ofGroup(group)} ${count.toLocaleString('zh-CN')} 个任务（${names || target}）`;
  return names || target ? `${ofGroup(group)}任务 ${names || target}` : `${ofGroup(group)}所有符合条件的任务`;
};
const key = ({ target, group }: ChangeTarget): string => `${ofGroup(group)}键 ${target}`;
const type = ({ target, group }: ChangeTarget): string => `${ofGroup(group)}类型 ${target}`;
const kinds: Readonly<Record<string, string>> = {
  alert: '告警规则',
  calendar: '日历',
  channel: '通道',
  handler: '失败处理',
  silence: '静默',
};
const node = ({ target, group }: ChangeTarget): string => `${ofGroup(group)}节点 ${target}`;
const entry = ({ target, kind }: ChangeTarget): string => `${kinds[kind] ?? '目录条目'} ${target}`;
const account = ({ target }: ChangeTarget): string => ` ${target} 的账户`;

/** Simplified Chinese texts of the audit page. */
export const zhAudit = {
  changes: {
    CancelJob: words('取消任务', '取消', jobs),
    CancelJobs: words('批量取消任务', '取消', jobs),
    RetryJobs: words('重新运行', '重新运行', jobs),
    EraseJobs: words('擦除运行内容', '擦除', jobs),
    DismissFailures: words('忽略失败', '忽略', (what) => `${jobs(what)} 的失败`),
    RunBackoffsNow: words('立即重试任务', '立即重试', jobs),
    RunNow: words('立即运行任务', '提前', jobs),
    SendMessage: words('发送消息', '发送', (what) => `消息给${jobs(what)}`),
    SignalJob: words('发送信号', '发送', (what) => `信号给${jobs(what)}`),
    ChangeWorkflow: words('审批或处理步骤', '处理', jobs),
    SubmitJob: words('新建定时计划', '新建', schedule),
    ApplyDefinitions: words('应用定义', '应用', ({ target, group }) => `${ofGroup(group)} ${target} 的定义`),
    PutSchedule: words('保存定时计划', '保存', schedule),
    UpdateSchedule: words('修改定时计划', '修改', schedule),
    DismissPeriods: words('忽略周期', '忽略', (what) => `${schedule(what)} 的周期`),
    SkipNextTime: words('跳过下次触发', '跳过', (what) => `${schedule(what)} 的下次触发`),
    SuspendSchedule: words('暂停定时计划', '暂停', schedule),
    ResumeSchedule: words('恢复定时计划', '恢复', schedule),
    DeleteSchedule: words('删除定时计划', '删除', schedule),
    RestoreSchedule: words('还原定时计划', '还原', schedule),
    TriggerSchedule: words('立即运行定时计划', '手动运行', schedule),
    TriggerOnNode: words('在指定节点运行定时计划', '在指定节点运行', schedule),
    BackfillSchedule: words(
      '补跑过去的时间段',
      '补跑',
      (what) => `${schedule(what)} 过去的${what.count > 0 ? ` ${what.count} 个` : ''}时间段`,
    ),
    SetGroupLimits: words('设置限制', '设置', ({ group }) => `分组 ${group} 的限制`),
    SetKeyLimits: words('设置键的限制', '设置', ({ target, group }) => `${ofGroup(group)}键 ${target} 的限制`),
    DrainNode: words('停止派发', '停止', (what) => `向${node(what)} 派发`),
    UndrainNode: words('恢复派发', '恢复', (what) => `向${node(what)} 派发`),
    AckFeedback: words('确认结果', '确认', ({ target }) => `结果 ${target}`),
    ResendFeedback: words('重新发送结果', '重新发送', ({ target }) => `结果 ${target}`.trim()),
    PutCatalogEntry: words('保存目录条目', '保存', entry),
    DeleteCatalogEntry: words('删除目录条目', '删除', entry),
    RetireOutbox: words('停用发件箱', '停用', ({ target }) => `发件箱 ${target}`),
    AcknowledgeRewind: words('确认存储回退', '确认', () => '存储回退'),
    TestChannel: words('测试通道', '测试', ({ target }) => `通道 ${target}`),
    RevokeTokens: words('吊销令牌', '吊销', ({ target }) => ` ${target} 的令牌`),
    SetUser: words('修改账户', '修改', account),
    DeleteUser: words('删除账户', '删除', account),
    ChangePassword: words('修改密码', '修改', () => '自己的密码'),
    EndSession: words('结束会话', '结束', () => '一个会话'),
    LogIn: { name: '登录', done: () => '登录了', failed: () => '未能登录' },
  },
  changeVariants: {
    UndoDismissal: words('', '撤销', (what) => `对${jobs(what)} 的忽略`),
    UndoSkip: words('', '撤销', (what) => `对${schedule(what)} 的跳过`),
    Approve: words('', '批准', jobs),
    Reject: words('', '拒绝', jobs),
    PauseGroup: words('', '暂停', ({ group }) => `分组 ${group}`),
    ResumeGroup: words('', '恢复', ({ group }) => `分组 ${group}`),
    PauseKey: words('', '暂停', key),
    ResumeKey: words('', '恢复', key),
    PauseType: words('', '暂停', type),
    ResumeType: words('', '恢复', type),
    LimitType: words('', '设置', (what) => `${type(what)} 的限制`),
  },
  ofOneCause: '同一原因',
  changedWhatHint: '任务 ID、运行 ID 或名称',
  flags: { yes: '是', no: '否', none: '无' },
  submitted: '提交任务',
  didCall: (count, method) => `调用了 ${method} ${count} 次`,
  wasRefused: (count, method) => `调用 ${method} 被拒绝 ${count} 次`,
  didSubmit: (count, group) =>
    `向${group === '' ? '集群' : `分组 ${group} `}提交了 ${count.toLocaleString('zh-CN')} 个任务`,
  before: '更改前',
  after: '更改后',
  rawForm: '原始内容',
  changedFields: {
    payload: '内容',
    type: '类型',
    states: '状态',
    cause: '原因',
    priority: '优先级',
    roles: '角色',
    paused: '暂停',
    cron_expression: 'Cron 表达式',
    repeat_interval: '间隔',
    time_zone: '时区',
    ext_params: '参数',
    max_retry_times: '重试次数',
    execution_timeout: '时限',
    max_running: '同时运行的任务',
    starts_per_second: '每秒启动数',
    limit_key: '键',
    start_within: '开始时限',
    in_order: '逐个按序运行',
    clear: '清除原有限制',
    key_max_running: '每个键同时运行的任务',
    key_starts_per_second: '每个键每秒启动数',
    even_starts: '均匀启动',
    key_in_order: '每个键逐个按序运行',
    backlog: '可等待的任务',
    task_tracker: '执行节点',
    scheduled_time: '计划时间',
    time_from: '开始',
    time_before: '结束',
    ended_from: '结束时间从',
    ended_before: '结束时间至',
    due_from: '到期时间从',
    due_before: '到期时间至',
    created_before: '接收时间至',
    pause_for: '时长',
    note: '备注',
    comment: '意见',
    at_once: '同时运行',
    device: '设备',
    name: '名称',
  },
} satisfies typeof enAudit;
