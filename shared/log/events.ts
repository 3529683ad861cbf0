/** All log events with their meanings. The name is the field `event`; dashboards and alerts may rely on it. */
export const events = {
  'settings.ignored':
    'Environment variables are set that have no effect here: they belong to services that work with others.',
  'settings.risky': 'A setting is accepted, but can harm jobs. The line says why, and what to change.',
  'console.skipped': 'The console could not start; the other services of this process run without it.',
  'metrics.failed': 'A scrape of the metrics was answered with an error.',
  'sample.filling': 'The two days of the sample are being played, which takes some seconds.',
  'process.started': 'The service has started.',
  'process.draining': 'The service is shutting down, after a signal or a command.',
  'process.stopped': 'The service has shut down.',
  'process.failed': 'The service cannot continue; it exits non-zero.',
  'hook.failed': 'The `stop` hook of the runners has failed or not ended within 10 s.',
  'self.failed': 'The service cannot answer `lts node check --self`; it continues to work.',
  'rpc.small_window':
    'The installed @grpc/grpc-js does not let the server raise its flow-control windows, so large submits are slower over a network. Install version 1.14.',
  'rpc.failed': 'A handler failed unexpectedly; the caller received the correlation id.',
  'access.plain_text':
    'Callers still use plain text on a port that accepts it beside TLS (`--accept-plain-text`). Logged every minute while there are any.',
  'registry.connected': 'The registry session is established. After an outage, the line has `outageMs` and `failures`.',
  'registry.suspended': 'The registry does not answer; election and assignment pause.',
  'registry.lost': 'The registry session has ended; the node registers again.',
  'registry.failed': 'A registry operation failed. A service retries it.',
  'lead.gained': 'This tracker is now the leader, which assigns partitions.',
  'lead.lost': 'This tracker is no longer the leader.',
  'lead.withdrawn': 'This tracker alone has lost the store, and leaves its partitions and the lead to others.',
  'lead.same_name':
    'Another live tracker has the same node id as this one: the one that started later gets all partitions of both.',
  'lead.assigned': 'The leader wrote a new assignment.',
  'owner.taking': 'This tracker is taking over partitions.',
  'owner.taken': 'This tracker owns the partitions and has loaded them.',
  'owner.released': 'This tracker released partitions.',
  'owner.fenced': 'The store has a higher epoch, so another tracker has taken over: the partitions were dropped.',
  'owner.displaced': 'Names the new owner of partitions that were dropped because of a higher epoch.',
  'owner.reload': 'The outcome of a commit is unknown: the partitions are taken over and loaded again.',
  'address.unreachable': 'No tracker, gateway or worker reaches this tracker at its advertised address.',
  'address.reachable': 'This tracker is reached at its advertised address again.',
  'store.unproven': "This tracker waits for the proof that it works on the cluster's store.",
  'store.opened': 'The store is open.',
  'store.locked': 'Another process holds the store.',
  'store.failed':
    'The store failed. An outage of PostgreSQL is one warning with the operation `health` and the cause; the operations that fail meanwhile are debug lines.',
  'store.recovered': 'The store answers again after an outage. The line has `outageMs` and `failures`.',
  'store.rewound':
    'The store was restored or has moved to another server, and its epochs were raised. `inDoubt` says whether commits may be missing.',
  'store.too_large':
    'The store is larger than `--retention-size`, and nothing more can be deleted now: the rest lives, has an undelivered result, is too young or cannot be deleted yet.',
  'store.disk_low': 'Submits are refused: the disk is nearly full.',
  'store.disk_ok': 'Submits are accepted again.',
  'worker.online': 'A worker is connected.',
  'worker.offline': 'The stream of a worker is lost; its grace time has started.',
  'worker.gone': 'A worker left, or its grace time is over.',
  'worker.refused': 'A worker was disconnected; the line has the reason.',
  'run.lost': 'An attempt was declared lost.',
  'run.failed': 'A run on this worker threw an error, or reported that the job has failed; `message` is the cause.',
  'run.resent': 'The worker does not have an attempt, so it has not started: it is sent again under the same number.',
  'run.late': 'A result came after its attempt had ended; it changed nothing.',
  'result.undelivered':
    'A worker has shut down with results that no JobTracker acknowledged. `stored` of them are in its data folder.',
  'result.odd': 'A worker reported the result of an attempt with an invalid value: check the library of the worker.',
  'coordinator.failed':
    'An agent with --coordinate could not ask a JobTracker for its groups, or not join one. It tries again.',
  'follower.missing':
    'A job has succeeded, but a schedule in its `followers` has ended or was never there: correct the job.',
  'follower.skipped': 'A job has succeeded, and a schedule in its `followers` has had the run for that period already.',
  'schedule.missed':
    'No JobTracker could fire a schedule in time: its times from the first to the last in this line are MISSED. Counting stops at 10,000 older ones.',
  'feedback.dead': 'Delivery of a result failed 20 times; the result waits for `lts feedback resend`.',
  'feedback.unclaimed': 'Results wait for a JobClient group that has had no connected receiver for five minutes.',
  'repair.done': 'This tracker found a fault in its own state and repaired it.',
  'client.online': 'A receiver of results is connected.',
  'client.offline': 'A receiver of results has left.',
  'job.warning':
    'A job or a change was accepted with a warning, such as for a schedule that does not fire within a year.',
  'failstore.stored':
    'Something could not be sent and was stored on this disk. A JobClient warns once per outage, with the cause.',
  'failstore.full':
    'The FailStore of a JobClient or its disk is full, so jobs that cannot be sent are refused. Logged once per outage.',
  'failstore.drained':
    'Everything in the FailStore has been sent. The line has `sent`, and after an outage `outageMs` and the numbers `stored` and `refused`.',
  'failstore.left':
    'A JobClient or worker stopped with entries in its FailStore. Start one on the same data folder to send them.',
  'failstore.taken_over': 'This process took over the FailStore of a dead one.',
  'failstore.duplicate':
    'A stored job was sent while another job of its task was already waiting: the waiting one stays.',
  'failstore.dead': 'An entry was refused permanently.',
  'failstore.failed': 'The FailStore failed.',
  'outbox.duplicate':
    'A row of the outbox made no run, because another job of its task was already waiting: the waiting one stays.',
  'outbox.refused': 'A row of the outbox was refused permanently. It stays in the table with its error.',
  'outbox.postponed': 'The rows of a group could not be submitted now. They stay in the outbox and are tried again.',
  'outbox.old': 'A row of the outbox has waited for more than 5 minutes. Logged every minute while there is one.',
  'outbox.unmoved': 'The table lts_outbox has rows, which no relay submits. Run "lts outbox move".',
  'outbox.failed': 'A query of the relay has failed and is retried, or a callback of the application has thrown.',
  'stream.connected': 'A stream to a tracker is open. After an outage, the line has `outageMs` and `failures`.',
  'stream.lost':
    'A stream to a tracker is lost; the node reconnects. It is a warning only if a stream of jobs or results ends without notice.',
  'tracker.missing':
    'No JobTracker answers. The line has the addresses that were tried, each with the reason. Logged after 3 s, and again every 30 s if none has ever answered or only the owner of a group is missing; `stream.connected` follows when one answers.',
  'replica.unreachable':
    'This replica cannot reach another, so it can neither submit to the groups of that one nor run their jobs. Open the port between them, or set `replicas.host`.',
  'clock.jumped': 'The clock of the store jumped; timers were set again.',
  'clock.apart': 'The clock of a worker differs by more than 5 s from the clock of the store: synchronise it by NTP.',
  'tzdata.apart': 'Trackers of the cluster use different time zone rules: run the same release of Node.js on all.',
  'access.login_failed':
    'Somebody tried to log in with a wrong name or password, or a login through an identity provider has failed; `why` has the cause of the latter.',
  'access.warning':
    'A certificate or token expires soon, a file of the access folder cannot be used, or an identity provider is away or unchecked. `reason` is that of `lts cluster`. Logged again every hour.',
  'access.no_login_key': 'The key that signs the tokens of users could not be read or stored; it is tried again.',
  'access.not_synced':
    'The gateway cannot ask a tracker which tokens are revoked, or tell it what its callers did; it tries again.',
  'audit.failed': 'Changes could not be recorded in the audit; the changes themselves were made.',
  'notice.sent': 'A channel has accepted a notice.',
  'notice.failed': 'A notice could not be delivered to a channel; the sender tries again.',
  'notice.recipients_refused': 'A mail server has refused some recipients of a notice; the others have got it.',
  'executor.registered': 'An executor of XXL-JOB has registered at this bridge.',
  'executor.refused': 'The bridge refused a call or the registration of an executor; `why` has the reason.',
  'executor.down': 'An executor does not answer, and gets no runs until it does.',
  'executor.up': 'An executor answers again.',
  'executor.left': 'An executor gets no more runs; `why` has the reason.',
  'executor.failed': 'The worker of an executor has failed; the bridge starts another within 10 s.',
  'runner.failed': 'User code failed outside of any run.',
  'runner.idle':
    'A typed runner can get no job: its type has another group, or it is a handler without the runner of its type.',
  'runner.blocked':
    'User code blocks the thread that runs tasks. Heartbeats continue; the worker takes no jobs, and returns those that have not begun.',
  'master.changed': 'Another node is now the master of the group, or this one no longer is.',
  'task.refused': 'The worker refused a task because its epoch is old.',
} as const;

/** Name of a log event. docs/reference/errors.md lists all. */
export type LogEvent = keyof typeof events;
