export const severities = ['critical', 'warning', 'info'] as const;
export type Severity = (typeof severities)[number];

/** One row of the table of problems. */
export interface ProblemKind {
  severity: Severity;
  /** Age from which a problem causes a notice. Undefined if it never does. */
  alarmAfterMs?: number;
  /** Set if the kind exists only where a rule names it. */
  byRule?: true;
  /** Set if the problem counts ends of runs. It is told even if it is over before its notice, and again when it grows. */
  countsEnds?: true;
  /** Set if it is told even if it is over before its notice, although it counts no ends. */
  isBreach?: true;
  /** Set if its end does not show that the work was done. */
  mayEndBadly?: true;
  /** Set if it can come and go without a repair, so that its end must hold for longer. */
  flaps?: true;
  /** Set if each run is a problem of its own, also among the runs of one task. */
  perRun?: true;
  /** Kinds that follow from this one in the same group, and are left out beside it. */
  mutes?: readonly string[];
}

const minuteMs = 60_000;
const critical = (alarmAfterMs: number): ProblemKind => ({ severity: 'critical', alarmAfterMs });
const warning = (alarmAfterMs = 5 * minuteMs): ProblemKind => ({ severity: 'warning', alarmAfterMs });
const byRule = true;
const countsEnds = true;
const mayEndBadly = true;
const flaps = true;
const longPause: ProblemKind = { severity: 'info', alarmAfterMs: 60 * minuteMs };

/** Time after which a node that went without a shutdown is forgotten. */
export const goneKeptMs = 86_400_000;

/** All kinds of problems. A test compares this table with the one in docs/operations/alerts.md. */
export const problemKinds = {
  STORE_AWAY: critical(30_000),
  STORE_REWOUND: critical(0),
  STORE_MOVED: warning(),
  REGISTRY_AWAY: { ...critical(minuteMs), mutes: ['TRACKER_GONE'] },
  PARTITION_UNOWNED: critical(minuteMs),
  PARTITION_SILENT: warning(90_000),
  DISK_LOW: { ...critical(0), flaps },
  DISK_FILLS: { ...warning(), flaps },
  CHORE_FAILS: warning(),
  ACKS_NOT_DURABLE: warning(),
  ACKS_NOT_REPLICATED: warning(),
  REPLICA_ASYNC: { severity: 'info' },
  LONG_SNAPSHOT: warning(),
  CLOCK_OFFSET: { ...warning(), flaps },
  CLOCK_JUMPED: warning(),
  PLAIN_TEXT_OPEN: warning(),
  ACCESS_EXPIRES: warning(),
  ACCESS_FILE_INVALID: warning(),
  ISSUER_UNCHECKED: warning(),
  PROVIDER_UNAVAILABLE: warning(),
  NODE_ID_SHARED: warning(),
  TZDATA_DIFFERS: warning(),
  DRAIN_IGNORED: warning(),
  TRACKER_SLOW: { ...warning(), flaps },
  CHANNEL_FAILING: warning(),
  CALENDAR_ENDS: warning(0),
  FAILSTORE_OLD: { severity: 'warning' },
  GATEWAY_CUT_OFF: { severity: 'critical' },
  GATEWAY_BACKLOG: { ...warning(0), mayEndBadly },
  GATEWAY_GONE: warning(2 * minuteMs),
  OUTBOX_REFUSED: { ...warning(0), mayEndBadly },
  OUTBOX_OLD: { ...warning(0), mayEndBadly },
  RELAY_GONE: { ...critical(minuteMs), mayEndBadly },
  TRACKER_GONE: warning(2 * minuteMs),
  TRACKER_UNREACHABLE: warning(minuteMs),
  TRACKER_WITHOUT_STORE: warning(minuteMs),

  NO_WORKER: { ...critical(2 * minuteMs), mutes: ['BACKLOG_OLD'], flaps },
  BACKLOG_OLD: { ...warning(), flaps },
  PAUSED: { ...longPause, mutes: ['NO_WORKER', 'BACKLOG_OLD'] },
  KEY_PAUSED: longPause,
  TYPE_PAUSED: longPause,
  TASK_BLOCKED: { ...warning(0), mayEndBadly, flaps },
  FOLLOWER_MISSING: { ...warning(0), mayEndBadly },
  KEY_BLOCKED: { ...warning(0), flaps },
  RETRIES_FAILING: { ...warning(0), mayEndBadly, flaps },
  CRASH_LOOP: { ...warning(0), mayEndBadly },
  NODE_SICK: { ...warning(), flaps },
  WORKER_GONE: warning(2 * minuteMs),
  SCHEDULE_OVERDUE: critical(2 * minuteMs),
  SCHEDULE_FAILING: warning(0),
  PERIOD_OPEN: warning(0),
  HANDLERS_HELD: { ...warning(2 * minuteMs), flaps },
  WORKFLOW_HELD: warning(0),
  APPROVAL_WAITS: { severity: 'info', alarmAfterMs: 0, perRun: true },
  RESULTS_STUCK: warning(10 * minuteMs),
  FAILURE_RATE: { ...warning(0), mayEndBadly },
  RUNS_LOST: { ...warning(0), mayEndBadly },

  FAILED: { ...warning(0), byRule, countsEnds },
  TIMED_OUT: { ...warning(0), byRule, countsEnds },
  SUCCEEDED: { severity: 'info', alarmAfterMs: 0, byRule, countsEnds },
  STARTS_LATE: { ...warning(0), byRule, flaps },
  RUNS_LONG: { ...warning(0), byRule, mayEndBadly, isBreach: true, flaps },
  RUN_STALLED: { ...warning(0), byRule, mayEndBadly, flaps },
  NOT_SUCCEEDED: { ...critical(0), byRule },
} satisfies Record<string, ProblemKind>;

export type ProblemKindName = keyof typeof problemKinds;

/** A warning of `lts cluster`. Each is a problem too. */
export interface Warning {
  reason: ProblemKindName;
  message: string;
  node_group?: string;
}

/** Returns the row of a kind. One that only a later release knows counts as a warning. */
export function problemKind(name: string): ProblemKind {
  return Object.hasOwn(problemKinds, name) ? problemKinds[name as ProblemKindName] : warning();
}
