import { withJobs } from '../workflow/with-jobs.ts';
import { refuse } from './field-checks.ts';
import { hiddenValue } from './hidden-value.ts';
import type { AnyJob } from './job-field.ts';

type Texts = Readonly<Record<string, string>>;

/**
 * The job with its hidden values replaced by those that `known` has under the same names. A caller who may not read a value
 * must not send it elsewhere, so this throws INVALID_ARGUMENT if its receiver has changed, or if it becomes plain.
 */
export function withSecretsOf<T extends AnyJob>(job: T, known: AnyJob, prefix = '', isMoved = false): T {
  const { script, web_call: webCall, grpc_call: grpcCall, workflow } = job;
  if (!script && !webCall && !grpcCall && !workflow) return job;
  const hasMoved = isMoved || (job.node_group ?? '') !== (known.node_group ?? '');
  const kept = (field: string, values: Texts = {}, stored: Texts = {}, [to, from]: AnyJob[] = []): Texts => {
    const real = (name: string, value: string): string => {
      if (value !== hiddenValue || !Object.hasOwn(stored, name)) return value;
      if (!to && script?.plain_variables?.includes(name) && !known.script?.plain_variables?.includes(name))
        refuse(`${prefix}${field}.${name}`, value, 'the variable becomes plain, so give the value again');
      if (!hasMoved && receiverOf(to ?? job, from ?? known) === receiverOf(from ?? known, from ?? known))
        return stored[name] ?? value;
      const what = hasMoved ? 'group' : script && !to ? 'program or script' : 'address';
      return refuse(`${prefix}${field}.${name}`, value, `the ${what} changes, so give the value again`);
    };
    return Object.fromEntries(Object.entries(values).map(([name, value]) => [name, real(name, value)]));
  };
  const knownJobs = new Map(known.workflow?.steps?.map((step) => [step.name, step.job]));
  const ofStep = (step: AnyJob, name: string): AnyJob =>
    withSecretsOf(step, knownJobs.get(name) ?? {}, `${prefix}workflow.${name}.`, hasMoved);
  return {
    ...job,
    ...(workflow && { workflow: withJobs(workflow, ofStep) }),
    ...(script && {
      script: {
        ...script,
        environment: kept('script.environment', script.environment, known.script?.environment),
        ...(script.archive_headers && {
          archive_headers: kept(
            'script.archive_headers',
            script.archive_headers,
            known.script?.archive_headers,
            [job, known].map(archiveCallOf),
          ),
        }),
        // The mark goes with its variable.
        ...(script.plain_variables && {
          plain_variables: script.plain_variables.filter((name) => Object.hasOwn(script.environment ?? {}, name)),
        }),
      },
    }),
    ...(webCall && {
      web_call: { ...webCall, headers: kept('web_call.headers', webCall.headers, known.web_call?.headers) },
    }),
    ...(grpcCall && {
      grpc_call: { ...grpcCall, metadata: kept('grpc_call.metadata', grpcCall.metadata, known.grpc_call?.metadata) },
    }),
  };
}

/** A text that differs if the variables, headers or metadata of two jobs reach other code or another server. */
function receiverOf({ script, web_call: webCall, grpc_call: grpcCall }: AnyJob, known: AnyJob): string {
  if (script) {
    const { program = '', text = '', arguments: args = [], folder = '', archive_sha256: archive = '' } = script;
    // Without a text, the arguments are the code or name it: bash -c …, python report.py.
    return JSON.stringify([program, archive, ...(text === '' ? [args, folder] : [text])]);
  }
  if (webCall) {
    const { url = '', headers } = webCall;
    // A proxy in front of several sites goes by this header.
    const host = hostIn(headers) === hiddenValue ? hostIn(known.web_call?.headers) : hostIn(headers);
    return JSON.stringify([URL.canParse(url) ? new URL(url).origin : url, host]);
  }
  return JSON.stringify([grpcCall?.address?.toLowerCase(), grpcCall?.plain_text === true]);
}

function archiveCallOf({ script }: AnyJob): AnyJob {
  return { web_call: { url: script?.archive_url ?? '', headers: script?.archive_headers ?? {} } };
}

function hostIn(headers: Texts = {}): string | undefined {
  return Object.entries(headers).find(([name]) => name.toLowerCase() === 'host')?.[1];
}
