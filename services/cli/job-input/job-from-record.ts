import { randomUUID } from 'node:crypto';
import { refuseDelay } from '../../../shared/definitions/checks.ts';
import { LtsError } from '../../../shared/errors/lts-error.ts';
import { jobMessage } from '../../../shared/grpc/codecs/job-codec.ts';
import type { Job } from '../../../shared/grpc/generated/lts/v1/Job.ts';
import { newId } from '../../../shared/ids.ts';
import { mapSecrets } from '../../../shared/job/built-in-jobs.ts';
import { checkJob } from '../../../shared/job/check-job.ts';
import { hiddenValue } from '../../../shared/job/hidden-value.ts';
import { withEndlessRepeat } from '../../../shared/job/library/shorthands.ts';
import { withTimes } from '../../../shared/job/library/written-times.ts';
import { ExactNumber, stringifyExactly } from '../../../shared/text/exact-json.ts';
import type { JobRecord } from './job-records.ts';
import { convertNumberFields } from './numbers-in-text.ts';
import { UsageError } from '../usage-error.ts';

const base64Pattern = /^[A-Za-z0-9+/]*={0,2}$/;
/** Maximum nesting of lists and objects. Much deeper nesting overflows the stack of JSON.stringify. */
export const maxDepth = 500;
export const tooDeepMessage = `has more than ${maxDepth} lists and objects in each other`;
/** Placeholder for (hidden) during the job check, which refuses that value. */
const hiddenPlaceholder = hiddenValue + randomUUID();

/**
 * Makes a job from the fields of lts.v1.Job. payload (base64) may be replaced by payload_text or payload_json. Throws
 * UsageError with the line. With `keepsHidden`, variables and headers may have the value (hidden).
 */
export function jobFromRecord({ place, read, placeOf }: JobRecord, { keepsHidden = false } = {}): Job {
  const raw = read();
  refuseListOutput(raw, place);
  try {
    normalizeValues(raw, { name: '', depth: 0, isPayload: false, keepsHidden });
    convertNumberFields(raw, jobMessage());
    const checked = checkJob(
      typeof raw === 'object' && raw !== null && !Array.isArray(raw)
        ? withPayload(withTimes(withEndlessRepeat(raw)))
        : raw,
    );
    if (keepsHidden) refuseDelay(checked);
    const job = keepsHidden
      ? mapSecrets(checked, (value) => (value === hiddenPlaceholder ? hiddenValue : value))
      : checked;
    return { ...job, instance_id: job.instance_id || newId() };
  } catch (error) {
    if (!(error instanceof LtsError)) throw error;
    const exactly = placeOf?.(error.message) ?? place;
    throw new UsageError(
      exactly === place ? `${place} is not a job: ${error.message}` : `${exactly}: ${error.message}`,
    );
  }
}

interface ValueContext {
  /** Name of the field that has the value. */
  name: string;
  depth: number;
  isPayload: boolean;
  keepsHidden: boolean;
}

/**
 * Normalizes the values of a record in place, for the job check. Only payloads and conditions keep all digits of a
 * number.
 */
function normalizeValues(value: unknown, { name, depth, isPayload, keepsHidden }: ValueContext): void {
  if (typeof value !== 'object' || value === null) return;
  if (depth > maxDepth) throw new LtsError('INVALID_ARGUMENT', `it ${tooDeepMessage}`);
  const members = value as Record<string, unknown>;
  const hasSecrets =
    keepsHidden && !isPayload && ['environment', 'headers', 'archive_headers', 'metadata'].includes(name);
  for (const key in members) {
    const member = members[key];
    const isInPayload = isPayload || key === 'payload_json';
    if (member instanceof ExactNumber && !isInPayload)
      members[key] = key === 'equals' ? member.text : Number(member.text);
    else if (hasSecrets && member === hiddenValue) members[key] = hiddenPlaceholder;
    else if (typeof member === 'object')
      normalizeValues(member, { name: key, depth: depth + 1, isPayload: isInPayload, keepsHidden });
  }
}

/** An error that concerns the whole file and is printed once. */
export class WrongFileError extends UsageError {}

/** Throws WrongFileError for an item of `lts job list -o json` or `lts schedule list -o json`. */
function refuseListOutput(raw: unknown, place: string): void {
  if (typeof raw !== 'object' || raw === null || !('job' in raw) || !('state' in raw)) return;
  const [shown, advice] =
    'schedule_id' in raw
      ? [
          'a schedule',
          `lts schedule list --state ACTIVE -o json | jq '[.[].job]'. A suspended schedule would fire again`,
        ]
      : [
          'a run',
          `lts job list --state WAITING,READY -o json | jq '[.[].job] | reverse'. Ended jobs would run again, and the job of a scheduled run is the whole schedule`,
        ];
  throw new WrongFileError(`${place} is ${shown}, as a list prints it; submit only its job: ${advice}`);
}

interface PayloadForms {
  payload?: unknown;
  payload_text?: unknown;
  payload_json?: unknown;
  content_type?: unknown;
}

/** Converts the payloads of workflow steps. An invalid workflow is left for the job check to refuse. */
function withPayloadsOfSteps(fields: Omit<PayloadForms, 'payload'>): Omit<PayloadForms, 'payload'> {
  const { workflow } = fields as { workflow?: { steps?: unknown } };
  if (!Array.isArray(workflow?.steps)) return fields;
  const steps = workflow.steps.map((step: { job?: unknown } | undefined) =>
    typeof step?.job === 'object' && step.job !== null ? { ...step, job: withPayload(step.job) } : step,
  );
  return { ...fields, workflow: { ...workflow, steps } } as Omit<PayloadForms, 'payload'>;
}

/** Converts the given form of the payload to bytes, also in the steps of a workflow. Throws INVALID_ARGUMENT. */
function withPayload({ payload: base64, payload_text: plain, payload_json: json, ...given }: PayloadForms): object {
  // null omits a payload, like any other field, except in payload_json, where it is a value.
  const [payload, text] = [base64 ?? undefined, plain ?? undefined];
  const fields = withPayloadsOfSteps(given);
  if ([payload, text, json].filter((value) => value !== undefined).length > 1)
    throw new LtsError(
      'INVALID_ARGUMENT',
      'it has more than one payload; give one of payload, payload_text, payload_json',
    );
  if (json !== undefined)
    return { ...fields, payload: stringifyExactly(json), content_type: fields.content_type ?? 'application/json' };
  if (text !== undefined) {
    if (typeof text !== 'string')
      throw new LtsError('INVALID_ARGUMENT', 'payload_text is not a text; give JSON as payload_json');
    return { ...fields, payload: text, content_type: fields.content_type ?? 'text/plain' };
  }
  if (payload === undefined) return fields;
  if (typeof payload !== 'string' || payload.length % 4 !== 0 || !base64Pattern.test(payload))
    throw new LtsError(
      'INVALID_ARGUMENT',
      'payload is not base64; give plain text as payload_text, and an object as payload_json',
    );
  return { ...fields, payload: Buffer.from(payload, 'base64') };
}
