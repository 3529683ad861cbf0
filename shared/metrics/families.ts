/** A metric family: all series of one name. */
export interface Family {
  type: 'counter' | 'gauge' | 'histogram';
  /** Names of its labels. Never `job` or `instance`, which Prometheus sets itself. */
  labels: readonly string[];
  /** One line, without a backslash. */
  help: string;
}

const family =
  <const Type extends Family['type']>(type: Type) =>
  <const Labels extends readonly string[]>(labels: Labels, help: string): Family & { type: Type; labels: Labels } => ({
    type,
    labels,
    help,
  });
const [counter, gauge, histogram] = [family('counter'), family('gauge'), family('histogram')];

const tracker = {
  lts_jobs: gauge(['node_group', 'state'], 'Live runs by state: waiting, ready or executing.'),
  lts_jobs_held_by_key: gauge(
    ['node_group'],
    'Waiting runs that are due, and wait for the limits or the turn of their key.',
  ),
  lts_ready_oldest_age_seconds: gauge(['node_group'], 'Time since the oldest ready run became due. 0 without any.'),
  lts_running_oldest_age_seconds: gauge(['node_group', 'type'], 'Time since the oldest running attempt began.'),
  lts_workers: gauge(
    ['node_group', 'state'],
    'Workers by state: online, and if there are any, blocked, draining, drained or lost.',
  ),
  lts_slots: gauge(['node_group', 'state'], 'Slots of workers by state: busy, or free for a new attempt.'),
  lts_group_paused: gauge(['node_group'], '1 if the group is paused, else 0.'),
  lts_jobs_submitted_total: counter(
    ['node_group', 'type'],
    'Runs that were created: jobs, parts and runs of schedules.',
  ),
  lts_runs_finished_total: counter(
    ['node_group', 'type', 'outcome'],
    'Runs and parts that have ended, by outcome: succeeded, failed, lost or cancelled. Those cancelled while not on a worker have no type.',
  ),
  lts_attempts_total: counter(
    ['node_group', 'outcome'],
    'Attempts that have ended, by outcome: that of their run, or retried.',
  ),
  lts_queue_wait_seconds: histogram(['node_group'], 'Time from the due time of a run to its first attempt.'),
  lts_run_duration_seconds: histogram(['node_group', 'type'], 'Time from the start of an attempt to its end.'),
  lts_fires_total: counter(['outcome'], 'Scheduled times by outcome: fired, missed or discarded.'),
  lts_fire_lateness_seconds: histogram([], 'Time from a scheduled time until its run is stored.'),
  lts_submit_duration_seconds: histogram([], 'Time to answer a batch of submitted jobs.'),
  lts_store_commit_duration_seconds: histogram([], 'Time from sending a commit to its success.'),
  lts_commits_fenced_total: counter([], 'Commits that the store refused because a partition had a newer owner.'),
  lts_repairs_total: counter(['kind'], 'Faults that the JobTracker has repaired in itself.'),
  lts_problem: gauge(
    ['kind', 'node_group', 'severity'],
    'Open problems of the cluster. Every JobTracker reports all, and a gateway that of its FailStore.',
  ),
  lts_problem_silenced: gauge(['kind', 'node_group', 'severity'], 'Those of the open problems that a silence covers.'),
  lts_notifications_total: counter(['channel', 'outcome'], 'Tries to send a notice, by outcome.'),
  lts_partitions: gauge([], 'Partitions of the store.'),
  lts_partitions_owned: gauge([], 'Partitions that this JobTracker owns. 0 while its store is down.'),
  lts_store_up: gauge([], '1 if the store has answered as healthy in the last 10 seconds, else 0.'),
  lts_registry_up: gauge(
    [],
    '1 if the JobTracker reaches its registry (ZooKeeper or PostgreSQL) or works without one, else 0.',
  ),
  lts_clock_offset_seconds: gauge([], 'The clock of this host minus that of the store.'),
  lts_store_free_bytes: gauge([], 'Free space on the disk of an SQLite store.'),
  lts_store_size_bytes: gauge([], 'Size of the store. Only from the owner of partition 0.'),
  lts_feedback: gauge(['state'], 'Undelivered results by state: pending or dead. Only from the owner of partition 0.'),
};

const client = {
  lts_client_submits_total: counter(
    ['outcome'],
    'Submitted jobs by outcome: accepted, duplicate_ignored, replaced, stored_locally or rejected.',
  ),
  lts_failstore_entries: gauge(['state'], 'Submits and cancels in the FailStore by state: pending or dead.'),
  lts_failstore_bytes: gauge([], 'Size of the FailStore that counts against its limit.'),
  lts_failstore_oldest_age_seconds: gauge([], 'Time since the first pending entry was stored. 0 without any.'),
  lts_outbox_rows: gauge(['state'], 'Rows of the transactional outboxes of the relays by state: waiting or refused.'),
  lts_outbox_oldest_age_seconds: gauge([], 'Age of the oldest waiting row. 0 without any.'),
  lts_outbox_failing: gauge([], 'Relays whose last queries have failed. Their rows are then not known.'),
};

const worker = {
  lts_worker_connected: gauge(['node_group'], '1 if the worker is connected to the owner of its group, else 0.'),
  lts_worker_slots: gauge(['node_group'], 'Maximum number of attempts that the worker runs at the same time.'),
  lts_worker_running: gauge(['node_group'], 'Attempts that run on the worker, also those that only wait for parts.'),
  lts_worker_attempts_total: counter(
    ['node_group', 'outcome'],
    'Attempts whose runner has ended, by outcome: success, failed, later, exception, or aborted if it was asked to stop.',
  ),
};

const everyProcess = {
  lts_build_info: gauge(
    ['role', 'version', 'tzdata'],
    'Always 1. Names the service, its version and its time zone rules.',
  ),
  process_cpu_seconds_total: counter([], 'User and system CPU time of all threads.'),
  process_resident_memory_bytes: gauge([], 'Resident memory.'),
  process_start_time_seconds: gauge([], 'Start of the process, in seconds since 1970 UTC.'),
  nodejs_heap_size_used_bytes: gauge([], 'Used heap of the main thread.'),
  nodejs_eventloop_lag_max_seconds: gauge(
    [],
    'Longest delay of the event loop of the main thread in the last minute. Up to 0.1 s too low.',
  ),
};

/** The families by their source. The tables of the documentation are generated from them. */
export const familiesBySource = { tracker, client, worker, process: everyProcess };

export const families = { ...tracker, ...client, ...worker, ...everyProcess };
