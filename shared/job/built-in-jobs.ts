import type { Job, Job__Output } from '../grpc/generated/lts/v1/Job.ts';
import { isBareReference } from '../secrets/references.ts';
import { withJobs } from '../workflow/with-jobs.ts';
import { type FieldCheck, flag, listOf, matching, message, milliseconds, refuse, whole } from './field-checks.ts';
import { hiddenValue } from './hidden-value.ts';

/** The fields of built-in jobs, which need no user code, with the job type that each requires. */
export const builtInTypes = {
  script: 'lts.script',
  web_call: 'lts.web-call',
  grpc_call: 'lts.grpc-call',
  workflow: 'lts.workflow',
  wait: 'lts.wait',
} as const;

export type BuiltInField = keyof typeof builtInTypes;

const builtInFieldNames = Object.keys(builtInTypes) as BuiltInField[];
const maxScriptBytes = 256 * 1024;
/** Names of headers and methods: a token of RFC 9110. */
const tokenForm = /^[A-Za-z0-9!#$%&'*+.^_`|~-]+$/;
const statusForm = /^[1-5]\d\d(-[1-5]\d\d)?( *, *[1-5]\d\d(-[1-5]\d\d)?)*$/;

/** The checks of the fields of built-in jobs, each member by itself. */
export const builtInFields: Record<Exclude<BuiltInField, 'workflow' | 'wait'>, FieldCheck> = {
  script: message({
    program: text(1_024),
    text: (value, field) =>
      typeof value === 'string' && Buffer.byteLength(value) <= maxScriptBytes && !value.includes('\0')
        ? value
        : refuse(field, value, 'give a text of at most 256 KiB without NUL'),
    arguments: argumentsCheck,
    environment: secrets(/^[^=\0]+$/, 'a name of 1 to 128 bytes without =', /\0/),
    folder: text(1_024),
    user: matching(/^[A-Za-z0-9_][A-Za-z0-9_.-]{0,63}$/, 'give the name of a user', true),
    encoding: encodingCheck,
    plain_variables: listOf(text(128), 64),
    archive_url: urlCheck('give the password in archive_headers, as Authorization'),
    archive_headers: secrets(tokenForm, 'the name of a header'),
    archive_sha256: matching(/^[0-9a-f]{64}$/i, 'give the 64 hexadecimal digits that sha256sum prints', true),
  }),
  web_call: message({
    url: urlCheck('give the password in the header Authorization'),
    method: matching(/^[A-Za-z]{1,20}$/, 'give a method such as GET or POST', true),
    headers: secrets(tokenForm, 'the name of a header'),
    expected_status: matching(statusForm, 'give status codes such as 200-299,404', true),
    expected_text: text(1_024),
    max_redirects: whole(0, 10, ''),
    connect_timeout: milliseconds,
    response_timeout: milliseconds,
  }),
  grpc_call: message({
    address: matching(/^(?:\[[0-9A-Fa-f:.]+\]|[A-Za-z0-9._-]+):\d{1,5}$/, 'give host:port', true),
    method: matching(/^[A-Za-z_][\w.]*\/[A-Za-z_]\w*$/, 'give package.Service/Method', true),
    metadata: secrets(/^[0-9a-z_.-]+$/, 'a name of 0-9 a-z _ . -'),
    plain_text: flag,
    connect_timeout: milliseconds,
    response_timeout: milliseconds,
  }),
};

/** Sets the type of a built-in job, unless it has one. */
export function withBuiltInType(job: Job): void {
  const type = builtInTypeOf(job);
  if (type !== undefined && !job.type) job.type = type;
}

/** The type that a built-in job must have. Undefined for other jobs. */
export function builtInTypeOf(job: Job | Job__Output): string | undefined {
  const name = builtInFieldNames.find((each) => job[each]);
  return name && builtInTypes[name];
}

/** Refuses members that are missing, contradict each other or have no effect. */
export function checkBuiltIn(job: Job | Job__Output): void {
  // Fast path: this runs for every job, and few are built-in.
  if (!job.script && !job.web_call && !job.grpc_call && !job.workflow && !job.wait)
    return refuseBareType(job.type ?? '');
  const [name = 'script', other] = builtInFieldNames.filter((each) => job[each]);
  if (other !== undefined) refuse(other, job[other], `the job has ${name}, too; give only one of them`);
  if (job.type !== builtInTypes[name])
    refuse('type', job.type ?? '', `a job with ${name} has the type ${builtInTypes[name]}`);
  const { script, web_call: webCall, grpc_call: grpcCall } = job;
  if (script && !script.program) refuse('script.program', script.program ?? '', 'name the program that runs');
  for (const [index, plain] of script?.plain_variables?.entries() ?? [])
    if (!Object.hasOwn(script?.environment ?? {}, plain))
      refuse(`script.plain_variables[${index}]`, undefined, 'give only the name of a variable of script.environment');
  if (script?.archive_url && !script.archive_sha256)
    refuse('script.archive_sha256', '', 'give the SHA-256 of the archive');
  if ((script?.archive_sha256 || Object.keys(script?.archive_headers ?? {}).length > 0) && !script?.archive_url)
    refuse('script.archive_url', '', 'give the address of the archive');
  if (script?.archive_url && /^\/|(?:^|\/)\.\.(?:\/|$)/.test(script.folder ?? ''))
    refuse(
      'script.folder',
      script.folder,
      'the script runs in its archive; give a folder inside that, such as app-1.0',
    );
  if (script?.folder && !script.archive_url && !script.folder.startsWith('/'))
    refuse('script.folder', script.folder, 'give an absolute path, such as /opt/jobs');
  if (job.stream) refuse('stream', job.stream, `only a runner can be a stream, and the job has ${name}`);
  if (webCall && !webCall.url) refuse('web_call.url', webCall.url ?? '', 'give the address to call');
  if (grpcCall && !grpcCall.address) refuse('grpc_call.address', grpcCall.address ?? '', 'give host:port');
  if (grpcCall && !grpcCall.method) refuse('grpc_call.method', grpcCall.method ?? '', 'give package.Service/Method');
}

function refuseBareType(type: string): void {
  const name = type.startsWith('lts.') ? builtInFieldNames.find((each) => builtInTypes[each] === type) : undefined;
  if (name !== undefined) refuse('type', type, `that type needs the field ${name}`);
}

/** The job with `change` applied to each value that may be a secret. `path` is such as workflow.load.script.environment.PATH. */
export function mapSecrets<T extends Job | Job__Output>(
  job: T,
  change: (value: string, path: string, isPlain: boolean) => string,
  prefix = '',
): T {
  const { script, web_call: webCall, grpc_call: grpcCall, workflow } = job;
  if (!script && !webCall && !grpcCall && !workflow) return job;
  const changed = (field: string, values: Readonly<Record<string, string>> = {}): Record<string, string> =>
    Object.fromEntries(
      Object.entries(values).map(([name, value]) => [
        name,
        change(
          value,
          `${prefix}${field}.${name}`,
          field === 'script.environment' && script?.plain_variables?.includes(name) === true,
        ),
      ]),
    );
  return {
    ...job,
    ...(workflow && {
      workflow: withJobs(workflow, (each, name) => mapSecrets(each, change, `${prefix}workflow.${name}.`)),
    }),
    ...(script && {
      script: {
        ...script,
        environment: changed('script.environment', script.environment),
        ...(script.archive_headers && { archive_headers: changed('script.archive_headers', script.archive_headers) }),
      },
    }),
    ...(webCall && { web_call: { ...webCall, headers: changed('web_call.headers', webCall.headers) } }),
    ...(grpcCall && { grpc_call: { ...grpcCall, metadata: changed('grpc_call.metadata', grpcCall.metadata) } }),
  };
}

/** The values of environment variables, headers and metadata, by their paths. */
export function secretsOf(job: Job | Job__Output): Map<string, string> {
  const found = new Map<string, string>();
  mapSecrets(job, (value, path) => {
    found.set(path, value);
    return value;
  });
  return found;
}

/** Paths of the secrets that both jobs have, with different values. A hidden value of `after` counts as unchanged. */
export function changedSecrets(before: Job | Job__Output, after: Job | Job__Output): string[] {
  const known = secretsOf(before);
  return [...secretsOf(after)].flatMap(([path, value]) =>
    value === hiddenValue || (known.get(path) ?? value) === value ? [] : [path],
  );
}

/** The job without the values of environment variables, headers and metadata, which may be secrets. References and plain variables stay. */
export function withoutSecrets<T extends Job | Job__Output>(job: T): T {
  return mapSecrets(job, (value, _path, isPlain) => (isPlain || isBareReference(value) ? value : hiddenValue));
}

function text(maxLength: number): FieldCheck {
  return (value, field) =>
    typeof value === 'string' && value.length <= maxLength && !value.includes('\0')
      ? value
      : refuse(field, value, `give a text of at most ${maxLength.toLocaleString('en-US')} characters without NUL`);
}

function argumentsCheck(value: unknown, field: string): unknown {
  if (!Array.isArray(value) || value.length > 256) return refuse(field, value, 'give a list of at most 256 texts');
  value.forEach((each: unknown, index) => {
    if (typeof each !== 'string' || Buffer.byteLength(each) > 8_192 || each.includes('\0'))
      refuse(`${field}[${index}]`, each, 'give a text of at most 8,192 bytes without NUL');
  });
  return value;
}

/** The check for a map of texts whose values never appear in error messages. */
function secrets(form: RegExp, rule: string, refused = /[\0\r\n]/): FieldCheck {
  return (value, field) => {
    if (typeof value !== 'object' || value === null || Array.isArray(value))
      return refuse(field, value, 'give an object with texts as values');
    const entries = Object.entries(value as Record<string, unknown>);
    if (entries.length > 64) refuse(field, `${entries.length} entries`, 'at most 64');
    for (const [name, each] of entries) {
      if (!form.test(name) || Buffer.byteLength(name) > 128) refuse(`a name in ${field}`, name, `give ${rule}`);
      if (each === hiddenValue)
        refuse(`${field}.${name}`, each, 'a list of jobs has hidden the value; give the real one');
      if (typeof each !== 'string' || Buffer.byteLength(each) > 8_192 || refused.test(each))
        refuse(
          `${field}.${name}`,
          undefined,
          'give a text of at most 8,192 bytes, without NUL and, in a header, without line breaks (the value is not shown)',
        );
    }
    return value;
  };
}

function encodingCheck(value: unknown, field: string): unknown {
  try {
    if (typeof value === 'string' && (value === '' || new TextDecoder(value).encoding !== '')) return value;
  } catch {
    // An unknown encoding is refused below.
  }
  return refuse(field, value, 'give the name of an encoding, such as utf-8, gbk or windows-1252');
}

function urlCheck(passwordRule: string): FieldCheck {
  return (value, field) => {
    if (value === '') return value;
    const url = typeof value === 'string' && value.length <= 8_192 && URL.canParse(value) ? new URL(value) : undefined;
    if (url?.protocol !== 'http:' && url?.protocol !== 'https:')
      return refuse(field, value, 'give an address that starts with http:// or https://');
    if (url.username !== '' || url.password !== '') refuse(field, `${url.protocol}//…@${url.host}`, passwordRule);
    return value;
  };
}
