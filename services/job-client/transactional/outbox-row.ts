import { unknownOptions } from '../../../shared/config/unknown-options.js';
import { LtsError } from '../../../shared/errors/lts-error.js';
import { encodeJob } from '../../../shared/grpc/codecs/job-codec.js';
import { newId } from '../../../shared/ids.js';
import { checkJob } from '../../../shared/job/check-job.js';
import { refuse } from '../../../shared/job/field-checks.js';
import type { JobInput } from '../../../shared/job/new-job.js';
import { jobInNamespace } from '../../../shared/namespace/groups.js';
import { namespaceProblems } from '../../../shared/namespace/names.js';
import { systemClock } from '../../../shared/time/clock.js';
import { atTestTime } from '../submit/test-time.js';
import { maxJobBytes } from './sql-outbox.js';
import type { SubmitRow, SubmitRowOptions } from './types.js';

/**
 * Checks a job, and returns its row for the table `lts_submit`. Insert it in your transaction, with any driver or ORM.
 * Throws INVALID_ARGUMENT.
 *
 *     await tx.insert(ltsSubmit).values(outboxRow(mail.job({ order: 7 })));
 */
export function outboxRow(job: JobInput, options: SubmitRowOptions = {}): SubmitRow {
  const { namespace = '' } = options;
  const problems = [...unknownOptions(options, ['namespace']), ...namespaceProblems(namespace)];
  if (problems.length > 0) throw new LtsError('INVALID_ARGUMENT', problems.join('\n'));
  const checked = jobInNamespace(namespace, checkJob(atTestTime(job, systemClock)));
  checked.instance_id ||= newId();
  const { length } = encodeJob(checked);
  if (length > maxJobBytes) refuse('the job', `${length} bytes long`, 'at most 4 MiB');
  return { node_group: checked.node_group ?? '', job: JSON.stringify(checked, bytesAsBase64) };
}

/** Reads the member itself, because `value` is already the result of a Buffer's `toJSON`. */
function bytesAsBase64(this: Record<string, unknown>, name: string, value: unknown): unknown {
  const member = this[name];
  return member instanceof Uint8Array ? Buffer.from(member).toString('base64') : value;
}
