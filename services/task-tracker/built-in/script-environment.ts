import { capResult } from '../../../shared/text/cap-text.ts';
import { messageOf } from '../../../shared/errors/lts-error.ts';
import { isTruncatedResult, truncationOf } from '../../../shared/text/truncated.ts';
import { traceHeaders } from '../../../shared/trace/trace-context.ts';
import { DoNotRetry } from '../run/outcome.ts';
import type { RunnerContext, RunnerLog } from '../run/runner.ts';
import type { ScriptFiles } from './script-files.ts';
import type { HostUser } from './script-user.ts';
import { timeValues } from './time-values.ts';

/** Variables that scripts inherit from the worker. All others are withheld, since some are secrets. */
export const inheritedNames = ['PATH', 'LANG', 'LC_ALL', 'TZ', 'TMPDIR'] as const;

/** The variable by which all processes of a run are found. */
export const runVariable = 'JOB_RUN';

type Values = Readonly<Record<string, string>>;

interface EnvironmentDeps {
  user: HostUser;
  /** Variables of the worker. */
  inherited: Values;
  files: ScriptFiles;
}

/** Environment of the script of one attempt. `own` has the variables that the job sets. */
export function environmentOf(
  context: RunnerContext,
  own: Values,
  { user, inherited, files }: EnvironmentDeps,
): Record<string, string> {
  const { job, shard, instanceId, attempt, fencingToken, inputs, log } = context;
  return {
    LANG: 'C.UTF-8',
    ...inherited,
    HOME: user.home,
    USER: user.name,
    LOGNAME: user.name,
    SHELL: user.shell,
    // Python would otherwise buffer its output.
    PYTHONUNBUFFERED: '1',
    ...Object.fromEntries(
      Object.entries(traceHeaders(context.trace, own)).map(([name, value]) => [name.toUpperCase(), value]),
    ),
    // Commands of the script then stay in the namespace.
    ...(context.namespace !== '' && { LTS_NAMESPACE: context.namespace }),
    ...own,
    ...variablesOf('PARAM', job.extParams, log),
    ...requireWhole(variablesOf('INPUT', inputs, log), job.script),
    JOB_VALUES_FILE: saveValues(context, files),
    JOB_TASK_ID: job.taskId,
    JOB_ROOT_TASK_ID: context.rootTaskId,
    JOB_GROUP: job.nodeGroup,
    JOB_NAMESPACE: context.namespace,
    JOB_INSTANCE_ID: instanceId,
    JOB_ATTEMPT: String(attempt),
    JOB_FENCING_TOKEN: String(fencingToken),
    ...Object.fromEntries(
      Object.entries(timeValues(context)).map(([name, value]) => [name.toUpperCase().replaceAll('-', '_'), value]),
    ),
    JOB_SHARD_INDEX: String(shard.index),
    JOB_SHARD_COUNT: String(shard.count),
    JOB_SHARD_PARAMETER: shard.parameter,
    [runVariable]: `${instanceId}/${attempt}`,
  };
}

/** Throws DoNotRetry if the script names a variable whose value was truncated. */
function requireWhole(variables: Values, script: RunnerContext['job']['script']): Values {
  for (const [name, value] of Object.entries(variables))
    if (
      script &&
      isTruncatedResult(value) &&
      new RegExp(`\\b${name}\\b`).test([script.text, ...script.arguments].join(' '))
    )
      throw new DoNotRetry(
        `${name} ${truncationOf(value)}; store large data elsewhere, or read it from JOB_VALUES_FILE`,
      );
  return variables;
}

/**
 * Converts values to variables. Shells read only names of letters, digits and underscores, so names can collide. The
 * last one wins.
 */
function variablesOf(kind: 'PARAM' | 'INPUT', values: Values, log: RunnerLog): Values {
  const variables: Record<string, string> = {};
  const names = new Map<string, string[]>();
  for (const [name, value] of Object.entries(values)) {
    const variable = `JOB_${kind}_${name.toUpperCase().replaceAll(/[^A-Z0-9_]/g, '_')}`;
    // Linux refuses variables above 128 KiB.
    variables[variable] = kind === 'INPUT' ? capResult(value).text : value;
    names.getOrInsert(variable, []).push(name);
  }
  for (const [variable, sharing] of names)
    if (sharing.length > 1)
      log.warn(
        `${sharing.join(' and ')} share the variable ${variable}, which has the value of ${sharing.at(-1)}; read them from the file in JOB_VALUES_FILE`,
      );
  return variables;
}

/**
 * Writes the values file and returns its path, or '' if it cannot be written. A full disk must not stop the program
 * that empties it.
 */
function saveValues({ job, inputs, log }: RunnerContext, files: ScriptFiles): string {
  try {
    return files.save('values.json', JSON.stringify({ params: job.extParams, inputs }));
  } catch (error) {
    log.warn(`JOB_VALUES_FILE is empty, since the file cannot be written: ${messageOf(error)}`);
    return '';
  }
}
