import { unknownOptions } from '../../../shared/config/unknown-options.js';
import { LtsError, toLtsError } from '../../../shared/errors/lts-error.js';
import { encodeJob } from '../../../shared/grpc/codecs/job-codec.js';
import { newId } from '../../../shared/ids.js';
import { checkJob } from '../../../shared/job/check-job.js';
import { refuse } from '../../../shared/job/field-checks.js';
import type { JobInput } from '../../../shared/job/new-job.js';
import { jobInNamespace } from '../../../shared/namespace/groups.js';
import { namespaceProblems } from '../../../shared/namespace/names.js';
import { type Clock, systemClock } from '../../../shared/time/clock.js';
import { Tracer, tracingProblems } from '../../../shared/trace/open-telemetry.js';
import { joinTrace, type TraceContext } from '../../../shared/trace/trace-context.js';
import { startSendSpan } from '../submit/send-span.js';
import { atTestTime } from '../submit/test-time.js';
import { dialectNames, schemaOf, statementsOf } from './statements.js';
import type { OutboxInsert, SqlOutbox, SqlOutboxOptions } from './types.js';

const maxInsertBytes = 64 * 1024 * 1024;
/** A larger job would fit into no call, and hold up its group forever. */
export const maxJobBytes = 4 * 1024 * 1024;
const known = ['dialect', 'namespace', 'tracing'] satisfies (keyof SqlOutboxOptions)[];

/** The clock of each outbox's newest relay. In a test, ids and delays follow it. */
export const idClocks = new WeakMap<SqlOutbox, Clock>();

/** Describes an outbox, with which jobs are enqueued in a transaction of the application. Throws INVALID_ARGUMENT. */
export function sqlOutbox(options: SqlOutboxOptions): SqlOutbox {
  if (!dialectNames.includes(options?.dialect))
    refuse('dialect', options?.dialect, `give ${dialectNames.join(' or ')}`);
  const { dialect, namespace = '', tracing } = options;
  const problems = [...unknownOptions(options, known), ...tracingProblems(tracing), ...namespaceProblems(namespace)];
  if (problems.length > 0) throw new LtsError('INVALID_ARGUMENT', problems.join('\n'));
  const tracer = tracing && new Tracer(tracing);
  const { insert: sql } = statementsOf(dialect);
  const schemaStatements = schemaOf(dialect);
  const outbox: SqlOutbox = {
    dialect,
    namespace,
    schema: schemaStatements.map((statement) => `${statement};\n`).join(''),
    schemaStatements,
    insert(jobs) {
      if (!Array.isArray(jobs)) refuse('jobs', jobs, 'give an array, such as [job]');
      const span = tracer && startSendSpan(tracer, jobs);
      try {
        const rows = encodeRows(jobs, outbox, span?.trace);
        span?.end({ 'messaging.message.id': jobs.length === 1 ? rows.ids[0] : undefined });
        return { sql, ...rows };
      } catch (error) {
        const { reason, message } = toLtsError(error);
        span?.end({}, { type: reason, message });
        throw error;
      }
    },
  };
  return outbox;
}

/** Fixes the id and the bytes of each job, so that every relay sends the same. */
function encodeRows(jobs: readonly JobInput[], outbox: SqlOutbox, trace?: TraceContext): Omit<OutboxInsert, 'sql'> {
  const clock = idClocks.get(outbox) ?? systemClock;
  const ids: string[] = [];
  let total = 0;
  const rows = Array.from(jobs, (given) => {
    const job = joinTrace(jobInNamespace(outbox.namespace, checkJob(atTestTime(given, clock))), trace);
    ids.push((job.instance_id ||= newId()));
    const bytes = encodeJob(job);
    if (bytes.length > maxJobBytes) refuse('the job', `${bytes.length} bytes long`, 'at most 4 MiB');
    total += bytes.length;
    if (total > maxInsertBytes) refuse('jobs', jobs, 'they have more than 64 MiB; divide them among several inserts');
    return [job.instance_id, job.node_group, job.task_id, bytes.length, bytes.toString('base64')];
  });
  return { values: [JSON.stringify(rows)], ids };
}
