import { borderMutants } from './border-mutants.ts';

/** A guard, how it is removed, and the test that must fail without it. */
export interface Mutant {
  guard: string;
  /** Path from the root of the package: the source for unit tests, the compiled output for others. */
  file: string;
  /** Text that occurs exactly once in the file. */
  from: string;
  to: string;
  /** The test, by project, file and a part of its name. */
  proof: { project: string; test: string; name: string };
}

const tracker = 'services/job-tracker';
const sqlite = `dist/${tracker}/store/sqlite/commit`;
const postgresFunctions = 'services/job-tracker/store/postgres/functions';
const onSqlite = (name: string): Mutant['proof'] => ({
  project: 'system',
  test: 'dist/test/conformance/store/sqlite.main.test.js',
  name,
});
const onPostgres = (name: string): Mutant['proof'] => ({
  project: 'system',
  test: 'dist/test/conformance/store/postgres.system.test.js',
  name,
});
const unit = (test: string, name: string): Mutant['proof'] => ({ project: 'unit', test, name });
const simulated = (file: string, name: string): Mutant['proof'] => ({
  project: 'system',
  test: `dist/test/simulation/${file}.test.js`,
  name,
});

export const mutants: readonly Mutant[] = [
  {
    guard: 'a task that a blocked worker has returned does not begin',
    file: 'dist/services/task-tracker/run/slot-queue.js',
    from: 'claims.begin(task.facts.handle)',
    to: 'claims.begin(task.facts.handle) || true',
    proof: {
      project: 'system',
      test: 'dist/test/features/workers/harmful-jobs.system.test.js',
      name: 'a blocked worker',
    },
  },
  {
    guard: 'a task that was sent ahead waits for a slot',
    file: 'dist/services/task-tracker/run/slot-queue.js',
    from: 'this.#busy.size < this.#slots',
    to: 'true',
    proof: simulated('tasks-ahead.system', 'keeps the slots busy'),
  },
  {
    guard: 'an at-most-once job is not sent ahead',
    file: `dist/${tracker}/core/dispatch/ahead/choose-ahead.js`,
    from: 'return riskOf({ type, policy: filled }) === undefined',
    to: 'return true',
    proof: simulated('tasks-ahead.system', 'are at-most-once'),
  },
  {
    guard: 'the loss of a task that was sent ahead is not counted',
    file: `dist/${tracker}/core/complete/decide.js`,
    from: ' && !run.isAhead',
    to: '',
    proof: simulated('tasks-ahead.system', 'uses none of max_lost'),
  },
  {
    guard: 'a job is not sent ahead after a loss',
    file: `dist/${tracker}/core/dispatch/ahead/choose-ahead.js`,
    from: 'attempts === retryTimes',
    to: 'true',
    proof: simulated('tasks-ahead.system', 'is still found'),
  },
  {
    guard: 'a repeated return leaves the next attempt with its number alone',
    file: `dist/${tracker}/core/complete/polled-attempts.js`,
    from: 'request.not_begun && (',
    to: 'false && (',
    proof: {
      project: 'system',
      test: 'dist/test/features/workers/tasks-ahead.system.test.js',
      name: 'a repeated return',
    },
  },
  {
    guard: 'a run on its last chance is kept apart',
    file: `dist/${tracker}/core/queue/loss-risk.js`,
    from: 'lostTimes + 1 >= policy.maxLost',
    to: 'false',
    proof: simulated('crashes.system', 'alone ends LOST'),
  },
  {
    guard: 'a commit under an old epoch is refused (SQLite)',
    file: `${sqlite}/apply-batch.js`,
    from: 'if (stored === epoch)',
    to: 'if (stored !== undefined)',
    proof: onSqlite('fences a whole commit whose epoch is not current'),
  },
  {
    guard: 'a commit under an old epoch is refused (PostgreSQL)',
    file: `${postgresFunctions}/commit/check_epochs.sql`,
    from: 'IF v_row.epoch <> p_epochs[v_at] THEN',
    to: 'IF false THEN',
    proof: onPostgres('fences a whole commit whose epoch is not current'),
  },
  {
    guard: 'a task has one current instance (SQLite)',
    file: `${sqlite}/admit.js`,
    from: 'if (w.sql.addTask.run(groupId, t.taskId, seq, t.dueAt).changes > 0)',
    to: 'if (w.sql.addTask.run(groupId, t.taskId, seq, t.dueAt).changes >= 0)',
    proof: onSqlite('blocks one job behind a run'),
  },
  {
    guard: 'an id that comes again gets its first answer (SQLite)',
    file: `${sqlite}/admit.js`,
    from: 'if (added.changes === 0)',
    to: 'if (added.changes < 0)',
    proof: onSqlite('repeats its answer for a known id in every state'),
  },
  {
    guard: 'only the current attempt ends an instance (SQLite)',
    file: `${sqlite}/writer-sql.js`,
    from: '?, ?, ?, ?, ?, ? FROM executing WHERE seq = ? AND attempt = ?`',
    to: '?, ?, ?, ?, ?, ? FROM executing WHERE seq = ? AND ? > 0`',
    proof: onSqlite('ends only the current attempt'),
  },
  {
    guard: 'transitions in bulk are undone if one of them changes no row (SQLite)',
    file: `${sqlite}/rows-statement.js`,
    from: '.changes === rows',
    to: '.changes >= 0',
    proof: onSqlite('stores the same in one commit as in a commit for each transition'),
  },
  {
    guard: 'only the current attempt ends an instance (PostgreSQL)',
    file: `${postgresFunctions}/commit/finish.sql`,
    from: 'IS NOT NULL AND l.state >= ${EXECUTING} AND l.attempts = e.attempt',
    to: 'IS NOT NULL AND l.state >= ${EXECUTING}',
    proof: onPostgres('ends only the current attempt'),
  },
  {
    guard: 'what is being cancelled is not tried again (SQLite)',
    file: `${sqlite}/writer-sql.js`,
    from: 'AND attempt = ? AND cancelling = 0',
    to: 'AND attempt = ?',
    proof: onSqlite('does not retry a job that is being cancelled'),
  },
  {
    guard: 'a scheduled time becomes a run once (SQLite)',
    file: `${sqlite}/fire.js`,
    from: 'live.nextAt === from',
    to: 'true',
    proof: onSqlite('applies a fire once'),
  },
  {
    guard: 'a run of a deleted schedule is not tried again (SQLite)',
    file: `${sqlite}/end-runs.js`,
    from: 'w.schedules.markLast.run(run.seq);',
    to: 'undefined;',
    proof: onSqlite('deletes a schedule with its waiting runs'),
  },
  {
    guard: 'a held run is released, never promoted (SQLite)',
    file: `${sqlite}/run-transitions.js`,
    from: 'Math.min(t.now, heldUntil - 1)',
    to: 't.now',
    proof: onSqlite('keeps a held run waiting until it is released'),
  },
  {
    guard: 'what is being cancelled is not tried again (PostgreSQL)',
    file: `${postgresFunctions}/commit/go_on.sql`,
    from: 'IS NULL AND l.state = ${EXECUTING} AND l.attempts',
    to: 'IS NULL AND l.state >= ${EXECUTING} AND l.attempts',
    proof: onPostgres('does not retry a job that is being cancelled'),
  },
  {
    guard: 'a place in the election that nobody confirmed is found again by its GUID',
    file: 'dist/shared/registry/registries/zookeeper/election.js',
    from: 'this.#loop.attach(connection);',
    to: 'this.#uuid = randomUUID();\n        this.#loop.attach(connection);',
    proof: {
      project: 'long',
      test: 'dist/test/conformance/registry-faults.long.test.js',
      name: 'to the creation of a place',
    },
  },
  {
    guard: 'a stream that is full is written to only after its drain',
    file: 'dist/shared/grpc/stream-writer.js',
    from: 'this.#full = true;',
    to: 'this.#full = false;',
    proof: {
      project: 'long',
      test: 'dist/test/features/grpc/malformed/flood.long.test.js',
      name: 'that never reads is disconnected',
    },
  },
  {
    guard: 'an attempt is stored before its task is sent',
    file: `${tracker}/core/dispatch/dispatcher.ts`,
    from: `const at = this.#clock.now();
    this.#pipeline.add(
      {
        kind: 'start',`,
    to: `const at = this.#clock.now();
    const { session, start } = reservation;
    session.task({ instance_id: row.id, attempt: row.attempts + 1, partition: group.partition, epoch: 0, job: job ?? Buffer.alloc(0), scheduled_time: row.dueAt, fencing_token: start.fence, retry_times: row.retryTimes });
    this.#workers.touched(session);
    this.#pipeline.add(
      {
        kind: 'start',`,
    proof: unit('services/job-tracker/core/dispatch/dispatcher.test.ts', 'sends nothing whose attempt is not stored'),
  },
  {
    guard: 'an attempt is sent again by one send at a time',
    file: `${tracker}/core/dispatch/task-sender.ts`,
    from: ' || execution.resending',
    to: '',
    proof: unit('services/job-tracker/core/dispatch/dispatcher.test.ts', 'sends an attempt once'),
  },
  {
    guard: 'a worker gets nothing before its whole inventory is there',
    file: `${tracker}/core/dispatch/worker.ts`,
    from: 'return this.confirmed && this.session !== undefined',
    to: 'return this.session !== undefined',
    proof: unit(
      'services/job-tracker/core/dispatch/worker-directory.test.ts',
      'gives it no tasks before its inventory',
    ),
  },
  {
    guard: 'STALE is said only after a committed read',
    file: `${tracker}/core/complete/take-results.ts`,
    from: 'const { outcome, message } = endOf(result);',
    to: "const { outcome, message } = endOf(result);\n    return settle('REFUSAL_REASON_STALE');",
    proof: unit('services/job-tracker/core/complete/take-results.test.ts', 'is STALE only once a commit'),
  },
  {
    guard: 'what is not loaded is LOADING, not STALE',
    file: `${tracker}/core/complete/take-results.ts`,
    from: "if (owned === undefined) return settle('REFUSAL_REASON_LOADING');",
    to: "if (owned === undefined) return settle('REFUSAL_REASON_STALE');",
    proof: unit('services/job-tracker/core/complete/take-results.test.ts', 'while the partition is not loaded'),
  },
  {
    guard: 'of drains at the same moment the last one is refused',
    file: `${tracker}/cluster/drained-nodes.ts`,
    from: 'check(nodes);',
    to: 'check(this.#nodes);',
    proof: unit('services/job-tracker/cluster/node-drain.test.ts', 'when several are drained at the same time'),
  },
  {
    guard: 'a leader whom the election shows overwrites any assignment',
    file: `${tracker}/cluster/lead.ts`,
    from: '!(await this.#isFirst(sequence))',
    to: 'true',
    proof: unit('services/job-tracker/cluster/lead.test.ts', 'leader that is not in the election'),
  },
  {
    guard: 'only the current attempt of a run adds parts',
    file: `${tracker}/core/admit/parts/to-part.ts`,
    from: 'adder?.fence === parent?.fencing_token',
    to: 'adder !== undefined',
    proof: unit('services/job-tracker/core/admit/parts/to-part.test.ts', 'from the current attempt of the run alone'),
  },
  {
    guard: 'parts end with their run',
    file: `${tracker}/core/complete/run-parts.ts`,
    from: 'const cancelled = this.#cancel(runId, place);',
    to: 'const cancelled = Promise.resolve();',
    proof: unit('services/job-tracker/core/complete/run-parts.test.ts', 'left when their run ends'),
  },
  {
    guard: 'a run ends only when its parts have stopped',
    file: `dist/${tracker}/core/complete/settle-attempt.js`,
    from: 'await runningParts.stopped(id);',
    to: '',
    proof: {
      project: 'system',
      test: 'dist/test/features/schedules/runs-with-parts.system.test.js',
      name: 'after its time limit',
    },
  },
  {
    guard: 'a join does not run after a branch that a failure has cut off',
    file: 'shared/workflow/plan-steps.ts',
    from: 'joined.missing |= before.cutBy;',
    to: '',
    proof: unit('shared/workflow/workflow-rules.test.ts', 'run no step downstream of a failure'),
  },
  {
    guard: 'parts end with a run that ended under an earlier owner',
    file: `${tracker}/core/complete/run-parts.ts`,
    from: "if (run?.endedAt === 0 && run.state !== 'CANCELLING') return;",
    to: 'if (run !== undefined) return;',
    proof: unit('services/job-tracker/core/complete/run-parts.test.ts', 'under an earlier owner'),
  },
  {
    guard: 'a step begins only when those before it have ended',
    file: 'shared/workflow/plan-steps.ts',
    from: "if (verdicts.includes('OPEN')) return 'WAITING';",
    to: '',
    proof: unit('shared/workflow/workflow-rules.test.ts', 'begin no step without'),
  },
  ...[
    ['the limit of a key', '(inOrder ? 1 : maxRunning) - running', '(inOrder ? 1 : Infinity) - running'],
    ['a retry keeps the place of a key in order', 'inOrder === true && isRetrying', 'false'],
    ['the rate of a key', 'Math.min(free, tokens)', 'free'],
    ['the pause of a key', 'isPaused || isKept ?', 'isKept ?'],
  ].map(([guard = '', from = '', to = '']) => ({
    guard: `keys: ${guard}`,
    file: `dist/${tracker}/store/common/key-turn.js`,
    from,
    to,
    proof: simulated('seeds-1.main', 'keeps every promise'),
  })),
  {
    guard: 'keys: a commit of a group with keys ends with their turns',
    file: `dist/${tracker}/core/queue/due-timer.js`,
    from: 'group?.keyLimits === undefined',
    to: 'true',
    proof: simulated('keys.system', 'runs a key in order'),
  },
  {
    guard: "keys: a turn takes no slot from another key's ready run",
    file: `dist/${tracker}/core/dispatch/dispatcher.js`,
    from: 'ready.size + ready.aside.size + ready.parked.size + group.admitting + group.held',
    to: '0',
    proof: simulated('keys.system', 'take turns in a group of many workers'),
  },
  {
    guard: 'keys: a cancel frees the place of its key (PostgreSQL)',
    file: `${postgresFunctions}/commit/cancel_waiting.sql`,
    from: 'p_live.limit_key IS NOT NULL',
    to: 'false',
    proof: onPostgres('frees the place of a key'),
  },
  {
    guard: 'keys: a cancelled run keeps its place (SQLite)',
    file: `dist/${tracker}/store/key-store.js`,
    from: 'attempts > 0 &&',
    to: 'false &&',
    proof: onSqlite('keeps the place of a run that is cancelled'),
  },
  {
    guard: 'keys: a run keeps its place for its parts before its retry (PostgreSQL)',
    file: `${postgresFunctions}/keys/hold_for_parts.sql`,
    from: 'l.is_handed_over IS NULL',
    to: 'false',
    proof: onPostgres('keeps the place of a run that waits for its retry'),
  },
  {
    guard: 'keys: a kept place goes to its own run (SQLite)',
    file: `dist/${tracker}/store/common/key-turn.js`,
    from: 'Number(holders.has(b.seq)) - Number(holders.has(a.seq))',
    to: '0',
    proof: onSqlite('gives the kept place to its run'),
  },
  {
    guard: 'waiting: a signal during an attempt ends its sleep (SQLite)',
    file: `${sqlite}/run-states.js`,
    from: 'w.states.sleep.get(seq) === 1',
    to: 'w.states.sleep.get(seq) === 2',
    proof: onSqlite('ends a sleep at once'),
  },
  {
    guard: 'waiting: a signal during an attempt ends its sleep (PostgreSQL)',
    file: `${postgresFunctions}/commit/go_on.sql`,
    from: 'WHEN l.has_unseen',
    to: 'WHEN false',
    proof: onPostgres('ends a sleep at once'),
  },
  {
    guard: 'waiting: a stale attempt saves nothing (PostgreSQL)',
    file: `${postgresFunctions}/runs/save.sql`,
    from: ' OR v_run.fence <> p_fence',
    to: '',
    proof: onPostgres('gives the newest checkpoint'),
  },
  {
    guard: 'waiting: a signal reaches the steps that are being admitted',
    file: `dist/${tracker}/features/waiting/pass-signals.js`,
    from: 'await deps.admission.waitsAdmitted();',
    to: '',
    proof: simulated('signals.system', 'has just looked for it in vain'),
  },
  {
    guard: 'waiting: no decision is accepted after the deadline',
    file: `dist/${tracker}/store/common/run-state-columns.js`,
    from: 't.endsWait && !isNotDue',
    to: 'false',
    proof: simulated('signals.system', 'get one decision'),
  },
  {
    guard: 'a run that has passed its start_within does not start',
    file: `dist/${tracker}/core/dispatch/late-runs.js`,
    from: 'clock.now() > deadlineOf(run)',
    to: 'false',
    proof: simulated('keys.system', 'has not begun within its time'),
  },
  {
    guard: 'resources: a job starts only where enough is left',
    file: `dist/${tracker}/core/dispatch/node-resources.js`,
    from: 'this.lack(needs, worker) === 0 &&',
    to: '',
    proof: simulated('seeds-1.main', 'keeps every promise'),
  },
  {
    guard: 'resources: starts that are being committed count',
    file: `dist/${tracker}/core/dispatch/node-resources.js`,
    from: 'this.#underWay.get(nodeId)?.needs.of(name) ?? 0',
    to: '0',
    proof: simulated('resources.system', 'never starts more than a node offers'),
  },
  {
    guard: 'resources: a waiting job claims a node',
    file: `dist/${tracker}/core/dispatch/node-resources.js`,
    from: 'if (best !== undefined)',
    to: 'if (false)',
    proof: simulated('resources.system', 'a large job'),
  },
  ...borderMutants,
  {
    guard: 'a job whose try had no answer is marked as maybe stored',
    file: 'services/job-client/submit/send-batch.ts',
    from: 'if (mayCallHaveStored(error))',
    to: 'if (false)',
    proof: unit('services/job-client/submit/unknown-outcome.test.ts', 'a try without an answer'),
  },
  {
    guard: 'a new owner gives the attempts of a poller their lease, not the grace time',
    file: `dist/${tracker}/core/dispatch/worker-directory.js`,
    from: 'worker.grace === undefined && !worker.polls',
    to: 'worker.grace === undefined',
    proof: simulated('pollers.system', 'over a takeover and a pause'),
  },
  {
    guard: 'an owner that was paused renews the lease of each poller',
    file: `dist/${tracker}/core/complete/lost-attempts.js`,
    from: 'now - sweptAt > pauseMs',
    to: 'false',
    proof: simulated('pollers.system', 'over a takeover and a pause'),
  },
  {
    guard: 'a poller that extends gets a whole lease',
    file: `dist/${tracker}/core/dispatch/polling/leases.js`,
    from: 'Math.max(lease.until, now + lease.lengthMs)',
    to: 'lease.until',
    proof: simulated('pollers.system', 'every promise and every lease'),
  },
  {
    guard: 'the console passes on the abort of a poller',
    file: 'dist/shared/json-api/routes.js',
    from: 'context.req.raw.signal',
    to: 'undefined',
    proof: {
      project: 'system',
      test: 'dist/test/features/other-languages/pollers.system.test.js',
      name: 'sqlite gets no task in a poll',
    },
  },
  {
    guard: 'the run of a follower has an id that follows from the run before it',
    file: `${tracker}/features/schedules/followers/follower-id.ts`,
    from: 'derivedId(`follower ${taskId} of ${leaders.join()}`',
    to: 'derivedId(`follower ${taskId} of ${Math.random()}`',
    proof: unit(
      'services/job-tracker/features/schedules/followers/followers.test.ts',
      'also when its result comes again',
    ),
  },
  {
    guard: 'only parts that succeeded with the same content keep their results',
    file: `${tracker}/core/history/known-result.ts`,
    from: "earlier?.state === 'SUCCEEDED'",
    to: 'true',
    proof: unit('services/job-tracker/core/history/known-result.test.ts', 'succeeded with the same content'),
  },
];
