import { isUtf8 } from 'node:buffer';
import { jobFieldNames } from '../job/job-fields.ts';
import { givenFields, submissionFields } from '../job/given-fields.ts';

/** Default values that some answers contain in place of an unset field. */
const defaultValues: Readonly<Record<string, unknown>> = {
  type: 'default',
  priority: 100,
  cron_dialect: 'CRON_DIALECT_AUTO',
  repeat_mode: 'REPEAT_MODE_FIXED_RATE',
};

/** Drops the fields of a job that have their default value. */
export function withoutDefaultValues(job: object): Record<string, unknown> {
  return Object.fromEntries(Object.entries(job).filter(([name, value]) => defaultValues[name] !== value));
}

/** Returns the fields of a job in contract order, with the payload as text or JSON where possible. */
export function plainJob(job: object): Record<string, unknown> {
  return inContractOrder(givenFields(job));
}

function inContractOrder(job: Record<string, unknown>): Record<string, unknown> {
  const fields = withoutDefaultValues(job);
  const type = fields['content_type'] ?? '';
  return Object.fromEntries(
    jobFieldNames.flatMap((name): [string, unknown][] => {
      const value = submissionFields.includes(name) ? undefined : fields[name];
      if (name === 'workflow' && value) return [[name, plainWorkflow(value)]];
      if (value instanceof Uint8Array) return payloadOf(Buffer.from(value), type);
      return value === undefined || (name === 'content_type' && 'payload' in fields) ? [] : [[name, value]];
    }),
  );
}

/** Converts a workflow to its file form: plain jobs, and bare step names for edges without conditions. */
function plainWorkflow(workflow: object): object {
  const { steps = [], ...others } = workflow as { steps?: { job?: Record<string, unknown>; after?: object[] }[] };
  return {
    steps: steps.map(({ job = {}, after, ...step }) => ({
      ...step,
      job: inContractOrder(job),
      ...(after && {
        after: after.map((edge) => (Object.keys(edge).join() === 'step' ? Object.values(edge)[0] : edge)),
      }),
    })),
    ...others,
  };
}

function payloadOf(bytes: Buffer, type: unknown): [string, unknown][] {
  const typed = (usual: string): [string, unknown][] => (type === usual ? [] : [['content_type', type]]);
  if (!isUtf8(bytes)) return [['payload', bytes.toString('base64')], ...typed('')];
  const text = bytes.toString();
  if (type === 'application/json' && isCompact(text)) return [['payload_json', JSON.parse(text) as unknown]];
  return [['payload_text', text], ...typed('text/plain')];
}

/** Whether the text survives a round trip through JSON.parse and JSON.stringify unchanged. */
function isCompact(text: string): boolean {
  try {
    return JSON.stringify(JSON.parse(text)) === text;
  } catch {
    return false;
  }
}
