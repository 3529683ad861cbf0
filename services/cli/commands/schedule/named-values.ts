import { isEmptyValue } from '../../../../shared/grpc/empty-value.ts';
import { flagOf, type ValuesOf } from '../../../../shared/config/settings.ts';
import type { Job } from '../../../../shared/grpc/generated/lts/v1/Job.ts';
import { headersOf, variablesOf } from '../../job-input/built-in-from-options.ts';
import type { updateOptions } from './options.ts';
import { UsageError } from '../../usage-error.ts';

/*
 * The variables, headers and parameters of a schedule in `lts schedule update`. The contract replaces such a map as a
 * whole; an entry that is sent back as (hidden) keeps its value.
 */

type UpdateOptions = ValuesOf<typeof updateOptions>;
type Values = Record<string, string>;

/** Whether the options change single variables, headers or parameters. Throws UsageError if they also replace all of them. */
export function mergesValues(options: UpdateOptions): boolean {
  const merges = (whole: 'env' | 'header', ...single: (keyof UpdateOptions)[]): boolean => {
    const given = single.find((name) => options[name] !== undefined);
    if (given !== undefined && (options[whole] !== undefined || options.clear?.includes(whole) === true))
      throw new UsageError(
        `${flagOf(given)} keeps the others, which --${whole} and --clear ${whole} do not; give one of them`,
      );
    return given !== undefined;
  };
  const all = [
    merges('env', 'setEnv', 'unsetEnv'),
    merges('header', 'setHeader', 'unsetHeader'),
    mergesParams(options),
  ];
  return all.includes(true);
}

function mergesParams({ param, clear }: UpdateOptions): boolean {
  return param !== undefined && clear?.includes('param') !== true;
}

/**
 * Returns `change` with the stored values after --param, --set-… and --unset-… are applied. Throws UsageError.
 */
export function withMergedValues(change: Job, stored: Job, options: UpdateOptions): Job {
  const { setEnv, unsetEnv, setHeader, unsetHeader } = options;
  const job = { ...change };
  if (mergesParams(options)) job.ext_params = { ...stored.ext_params, ...change.ext_params };
  if (setEnv !== undefined || unsetEnv !== undefined) {
    if (!stored.script) throw new UsageError('the schedule has no script, so it has no environment variables');
    const environment = merged(stored.script.environment, variablesOf(setEnv ?? []), unsetEnv, String);
    job.script = { ...job.script, environment };
  }
  if (setHeader === undefined && unsetHeader === undefined) return job;
  const { web_call: webCall, grpc_call: grpcCall } = stored;
  if (!webCall && !grpcCall) throw new UsageError('the schedule has no web or gRPC call, so it has no headers');
  const headers = merged(
    webCall?.headers ?? grpcCall?.metadata,
    headersOf(setHeader ?? [], !webCall),
    unsetHeader,
    lowerCase,
  );
  return webCall
    ? { ...job, web_call: { ...job.web_call, headers } }
    : { ...job, grpc_call: { ...job.grpc_call, metadata: headers } };
}

const lowerCase = (name: string): string => name.toLowerCase();

/**
 * Applies `set` and `unset` to stored values.
 *
 * @param keyOf normalizes a name for comparison
 */
function merged(
  stored: Values = {},
  set: Values,
  unset: readonly string[] = [],
  keyOf: (name: string) => string,
): Values {
  const gone = new Set([...Object.keys(set), ...unset].map(keyOf));
  return { ...Object.fromEntries(Object.entries(stored).filter(([name]) => !gone.has(keyOf(name)))), ...set };
}

function shardSettings({ sharding }: Job): object | undefined {
  if (!sharding) return undefined;
  const { count: _count, parameters: _parameters, broadcast: _broadcast, ...settings } = sharding;
  return Object.fromEntries(Object.entries(settings).filter(([, value]) => !isEmptyValue(value)));
}

/** Returns a warning for each of --env, --header and --shards that drops stored entries. */
export function droppedValues(change: Job, stored: Job): string[] {
  const maps: [flag: string, valuesOf: (job: Job) => object | undefined, advice: string][] = [
    ['--env', (job) => job.script?.environment, '; --set-env keeps the others'],
    ['--header', (job) => job.web_call?.headers ?? job.grpc_call?.metadata, '; --set-header keeps the others'],
    ['--shards', shardSettings, '; give them again to keep them'],
  ];
  return maps.flatMap(([flag, valuesOf, advice]) => {
    const after = valuesOf(change);
    const dropped = Object.keys(valuesOf(stored) ?? {}).filter((name) => after && !Object.hasOwn(after, name));
    return dropped.length === 0 ? [] : [`${flag} has dropped ${dropped.join(', ')}${advice}`];
  });
}
