import { LtsError, messageOf } from '../../../shared/errors/lts-error.ts';
import { readGivenFields, withTriggerTime } from '../../../shared/grpc/codecs/job-codec.ts';
import type { Job__Output } from '../../../shared/grpc/generated/lts/v1/Job.ts';
import { derivedId, isId, timeOfId } from '../../../shared/ids.ts';
import { isSchedule } from '../../../shared/job/check-schedule.ts';
import { refuse } from '../../../shared/job/field-checks.ts';
import { expandJob } from '../../../shared/job/short/expand-job.ts';
import { encodeJsonJob } from '../../../shared/json-api/read-message.ts';
import { parseRequest } from '../../../shared/json-api/parse-request.ts';
import type { WaitingRow } from '../transactional/relay-table.ts';
import { maxJobBytes } from '../transactional/outbox-row.ts';
import { withSqlValues } from './sql-values.ts';

/** A row of lts_submit. Drivers return a `bigint` column as number or string. */
export interface StoredRow {
  seq: number | string;
  node_group: string;
  /** Null if it is too long. SQLite returns a Buffer if the application has inserted bytes. */
  job: string | Buffer | null;
  nonce: string;
  created_at: number | string;
  /** Set by a resend, if the job needs another id. */
  instance_id: string | null;
}

type Members = Record<string, unknown>;

/**
 * Converts the JSON of a row as the JSON API does. A job without an id gets one with the time of the insert, before
 * anything else, so that its `delay` counts from then and every relay sends the same bytes.
 */
export function readRowJob(row: StoredRow): Pick<WaitingRow, 'instance_id' | 'task_id' | 'job'> {
  try {
    const defaultId = derivedId(row.nonce, Number(row.created_at));
    const bytes = expandJob(encodeJsonJob(jobJson(row, defaultId)), 'submit', () => defaultId);
    if (bytes.length > maxJobBytes) refuse('the job', `${bytes.length} bytes long`, 'at most 4 MiB');
    const job = readGivenFields(bytes);
    return { instance_id: row.instance_id ?? job.instance_id, task_id: job.task_id, job: withInsertTime(job, bytes) };
  } catch (error) {
    const reason = error instanceof LtsError ? error : new LtsError('INVALID_ARGUMENT', messageOf(error));
    return { instance_id: row.instance_id ?? '', task_id: '', job: reason };
  }
}

/** Lets `start_within` count from the insert, so that a job that is useless by now does not run after an outage. */
function withInsertTime(job: Job__Output, bytes: Buffer): Buffer {
  if (job.start_within === 0 || job.trigger_time !== 0 || isSchedule(job) || !isId(job.instance_id)) return bytes;
  return withTriggerTime(bytes, timeOfId(job.instance_id));
}

function jobJson({ job, node_group: group }: StoredRow, defaultId: string): Members {
  if (job === null) throw new LtsError('INVALID_ARGUMENT', 'the job is too long; at most 4 MiB are possible');
  const text = job.toString();
  const parsed = parseRequest(text);
  if (typeof parsed !== 'object' || parsed === null || Array.isArray(parsed))
    throw new LtsError('INVALID_ARGUMENT', 'the column job is no JSON object; give one such as {"type":"mail"}');
  // The JSON of protobuf has two spellings of each name.
  const { nodeGroup, instanceId, ...members } = withSqlValues(parsed as Members, text);
  const ownGroup = members['node_group'] || nodeGroup || group;
  if (ownGroup !== group)
    refuse('node_group', ownGroup, 'the column node_group has another one; leave it out of the job');
  return { ...members, node_group: group, instance_id: members['instance_id'] || instanceId || defaultId };
}
