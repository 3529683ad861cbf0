import { existsSync, readdirSync, statSync } from 'node:fs';
import { basename, dirname, join, resolve } from 'node:path';
import { parseYaml, YamlRefusal } from '../../../../shared/config/parse-yaml.ts';
import { quoted } from '../../../../shared/errors/quoted.ts';
import { readText, UnknownEncoding } from '../../../../shared/text/read-text.ts';
import { readInput } from '../../options/read-input.ts';
import { UsageError } from '../../usage-error.ts';
import { Entry, type ImportContext, LeftOut, withoutTimes } from './entry.ts';
import { activeSettings, applicationsOf, flatten, keyOf, type Setting, type SpringFile } from './spring-config.ts';
import { BadValue, Row } from './tables/tables.ts';

const maxFileMiB = 4;
const maxShards = 1_000;
const enabledKey = 'elasticjob.enabled';

/** Allocations by the name of the strategy in 3.x, or by its class in 2.x. */
const allocations: readonly (readonly [RegExp, string])[] = [
  [/^$|^AVG_ALLOCATION$|\.AverageAllocation/, 'AVERAGE'],
  [/^ODEVITY$|\.OdevitySortByName/, 'ODD_EVEN'],
  [/^ROUND_ROBIN$|\.RotateServerByName/, 'ROTATED'],
];

/** The settings of a job. Their names are in lower case and without dashes; nested ones are joined by dots. */
interface Config {
  settings: Row;
  name: string;
  namespace: string;
  javaClass: string;
  /** Folder with the copy of the job's nodes. Undefined for the file of Spring Boot. */
  folder: string | undefined;
  /** The profiles that the file makes active, if --profile has not confirmed them. */
  assumedProfiles?: string;
  /** Whether only other profiles have the job. */
  isInactive?: boolean;
}

/** Maps the jobs of ElasticJob 2 and 3, from copies of the nodes `config` or from the YAML of Spring Boot. Throws UsageError. */
export async function elasticJobEntries(files: readonly string[], context: ImportContext): Promise<Entry[]> {
  const configs = applicationsOf(files).flatMap((application) => configsOf(application, context.profile));
  return configs.map((config) => {
    const { settings, name, namespace } = config;
    if (namespace === '' && context.group === undefined)
      throw new UsageError(`${settings.place} names no namespace; save it as NAMESPACE/JOB/config, or give --group`);
    return new Entry(namespace === '' ? name : `${namespace}/${name}`, context).map((entry) => {
      try {
        mapJob(entry, config);
      } catch (error) {
        throw error instanceof BadValue ? new LeftOut(error.message) : error;
      }
    });
  });
}

function mapJob(entry: Entry, config: Config): void {
  const { settings, name, namespace, assumedProfiles, isInactive } = config;
  if (isInactive)
    throw new LeftOut(`it is not in the active profile ${assumedProfiles}; confirm or change that with --profile`);
  if (assumedProfiles)
    entry.note(`it has the settings of the profile ${assumedProfiles}; confirm or change that with --profile`);
  entry.name(name, namespace);
  entry.set({ description: settings.word('description') });
  mapWork(entry, config);
  mapTimes(entry, settings);
  mapSharding(entry, settings);
  if (config.folder === undefined) mapPlaceholders(entry);
  else mapConsoleStops(entry, config.folder);
  if (settings.has('joblistenertypes.0')) entry.note('its listeners are not taken');
  if (!/^(|LOG|THROW)$/.test(settings.word('joberrorhandlertype')))
    entry.note('its error handler is not taken; add an alert rule');
  if (!settings.flag(enabledKey, true)) entry.set({ suspended: true });
}

/** Reads the jobs of a node, or of the files of one application. */
function configsOf(files: readonly SpringFile[], given: readonly string[] | undefined): Config[] {
  const file = files[0]?.file ?? '';
  const documents = files.flatMap(({ file: each, profile, isNamed }) => {
    const signs = each.endsWith('.properties') ? /^elastic-?job\./im : /elastic-?job|profiles/i;
    const matters = isNamed || signs.test(bytesOf(each).toString('latin1').replaceAll('\0', ''));
    return (matters ? documentsOf(each) : [{}]).map((values) => ({ settings: flatten(values), fileProfile: profile }));
  });
  const nodes = documents.map(({ settings }) => rowOf(file, settings)).filter((row) => row.has('jobname'));
  const all = jobsOf(documents.flatMap(({ settings }) => settings));
  if (nodes.length + all.size === 0) throw new UsageError(`${file} has neither jobName nor elasticjob.jobs`);
  const { settings: active, profiles } = activeSettings(file, documents, given);
  const [root, jobs] = [rowOf(file, active), jobsOf(active)];
  const ofSpring = [...(given === undefined ? all : jobs).keys()].map((name): Config => {
    const settings = rowOf(`${file}: job ${quoted(name)}`, [
      ...(jobs.get(name) ?? []),
      [[enabledKey], root.word(enabledKey)],
    ]);
    return {
      settings,
      name,
      namespace: root.word('elasticjob.regcenter.namespace'),
      javaClass: settings.word('elasticjobclass'),
      folder: undefined,
      assumedProfiles: given === undefined ? profiles.map(quoted).join(', ') : '',
      isInactive: !jobs.has(name),
    };
  });
  return [...nodes.map((settings) => nodeConfig(file, settings)), ...ofSpring];
}

function nodeConfig(file: string, settings: Row): Config {
  const folder = dirname(resolve(file));
  const isNode = /^config(\.\w+)?$/.test(basename(file));
  const classFile = join(folder, 'class');
  const javaClass = isNode && existsSync(classFile) ? textOf(classFile).trim() : settings.word('jobclass');
  return {
    settings,
    name: settings.word('jobname'),
    namespace: isNode ? basename(dirname(folder)) : '',
    javaClass,
    folder,
  };
}

/** Groups the settings below `elasticjob.jobs` by job. */
function jobsOf(settings: readonly Setting[]): Map<string, Setting[]> {
  const jobs = new Map<string, Setting[]>();
  for (const [path, value] of settings) {
    const [name, ...rest] = path.slice(2);
    if (name === undefined || keyOf(path.slice(0, 2)) !== 'elasticjob.jobs') continue;
    jobs.getOrInsert(name, []).push([rest, value]);
  }
  return jobs;
}

function bytesOf(file: string): Buffer {
  return readInput(file, maxFileMiB, 'name the files of single jobs');
}

function textOf(file: string): string {
  try {
    return readText(bytesOf(file));
  } catch (error) {
    throw error instanceof UnknownEncoding ? new UsageError(`${file}: ${error.message}`) : error;
  }
}

/** Reads YAML or JSON, with all values as texts. */
function documentsOf(file: string): unknown[] {
  const text = textOf(file);
  const isProperties = file.endsWith('.properties') || /^elasticjob\.[\w.-]+ *=/m.test(text);
  if (isProperties || /^\s*<[?!a-z]/i.test(text))
    throw new UsageError(
      `${file} has the format ${isProperties ? 'of Java properties' : 'XML'}, which is not read; convert it to the YAML of Spring Boot, or import the nodes NAMESPACE/JOB/config from ZooKeeper`,
    );
  try {
    const options = { schema: 'failsafe', merge: true, uniqueKeys: false, logLevel: 'silent' } as const;
    return parseYaml(text, { maxTokens: 1_000_000, maxDepth: 50 }, options).documents.map((document): unknown =>
      // JSON has no circles, which aliases can make.
      JSON.parse(JSON.stringify(document.toJS())),
    );
  } catch (error) {
    // The parser's message may show a password.
    throw new UsageError(
      `${file}${error instanceof YamlRefusal ? `: line ${error.line}` : ''} is not valid YAML or JSON`,
    );
  }
}

function rowOf(place: string, settings: readonly Setting[]): Row {
  return new Row(place, Object.fromEntries(settings.map(([path, value]) => [keyOf(path), value])), Buffer.alloc(0));
}

function mapWork(entry: Entry, { settings, name, javaClass }: Config): void {
  const command = settings.word('props.script.command.line') || settings.word('scriptcommandline');
  if (settings.has('props.http.uri') || settings.has('props.http.url')) return mapWebCall(entry, settings);
  if (command !== '') {
    const words = command.match(/(?:[^\s"']|"[^"]*"|'[^']*')+/g) ?? [];
    const [program, ...others] = words.map((word) => word.replaceAll(/"([^"]*)"|'([^']*)'/g, '$1$2'));
    entry.set({ script: { program, ...(others.length > 0 && { arguments: others }) } });
    entry.note('the script gets its shard in variables and its parameter as input, not as a last argument');
  } else {
    entry.javaClass(javaClass || name);
    if (javaClass === '') entry.note('its class is not known, so the type is its name');
    if (settings.flag('props.streaming.process') || settings.flag('streamingprocess'))
      entry.note('it needs a stream as its runner');
  }
  entry.set({ payload_text: settings.text('jobparameter') });
}

function mapWebCall(entry: Entry, settings: Row): void {
  const method = settings.word('props.http.method').toUpperCase() || 'GET';
  const body = method === 'POST' || method === 'PUT' ? settings.text('props.http.data') : '';
  entry.set({
    web_call: {
      url: settings.word('props.http.uri') || settings.word('props.http.url'),
      method,
      connect_timeout: settings.number('props.http.connect.timeout.milliseconds', 3_000),
      response_timeout: settings.number('props.http.read.timeout.milliseconds', 5_000),
    },
    payload_text: body,
    // Java's client sends a body without a type as a form.
    content_type: body && (settings.word('props.http.content.type') || 'application/x-www-form-urlencoded'),
  });
  entry.note('the call has no header shardingContext, and fails unless its status is 200 to 299');
}

function mapTimes(entry: Entry, settings: Row): void {
  if (settings.word('cron') === '') entry.set(withoutTimes);
  else entry.cron(settings.text('cron'), settings.word('timezone'));
  entry.set({
    suspended: settings.flag('disabled') || undefined,
    // In ElasticJob, a misfire is a time that finds the previous run still going.
    blocking_policy: { strategy: settings.flag('misfire') ? 'SERIAL' : 'DISCARD_LATER' },
    misfire_policy: { action: 'SKIP' },
    on_worker_loss: settings.flag('failover') ? undefined : 'FAIL',
  });
}

/** The console of ElasticJob stops jobs and shards in the nodes below `servers` and `sharding`, not in `config`. */
function mapConsoleStops(entry: Entry, folder: string): void {
  const nodesOf = (name: string): string[] =>
    statSync(join(folder, name), { throwIfNoEntry: false })?.isDirectory() === true
      ? readdirSync(join(folder, name)).map((node) => join(folder, name, node))
      : [];
  const servers = nodesOf('servers');
  const disabled = servers.filter((file) => textOf(file).trim() === 'DISABLED').length;
  const hasDisabledShard = nodesOf('sharding').some((shard) => existsSync(join(shard, 'disabled')));
  if (servers.length === 0)
    entry.note('without its nodes servers/IP, it is not known whether the console has disabled it');
  if (disabled > 0) entry.note(`it is suspended, because it is disabled on ${disabled} of ${servers.length} servers`);
  if (hasDisabledShard) entry.note('it is suspended, because one of its shards is disabled');
  if (disabled > 0 || hasDisabledShard) entry.set({ suspended: true });
}

/** Suspends a job that would run with a placeholder of Spring in the place of its value. */
function mapPlaceholders(entry: Entry): void {
  const fields = Object.keys(entry.job).filter(
    (field) => field !== 'description' && JSON.stringify(entry.job[field]).includes('${'),
  );
  if (fields.length === 0) return;
  entry.note(`it is suspended, because of \${…} in ${fields.join(', ')}; put in the value, and resume it`);
  entry.set({ suspended: true });
}

function mapSharding(entry: Entry, settings: Row): void {
  const count = settings.number('shardingtotalcount', 1);
  if (count < 1 || count > maxShards) throw new LeftOut(`it has ${count} shards; 1 to ${maxShards} are possible`);
  const parameters: (string | undefined)[] = [];
  for (const pair of settings.text('shardingitemparameters').split(',')) {
    const [, index, value] = /^(\d+)\s*=\s*(.*)$/s.exec(pair.trim()) ?? [];
    if (index === undefined && pair.trim() !== '') throw new LeftOut('its shardingItemParameters are not like 0=a,1=b');
    if (Number(index) < count) parameters[Number(index)] = value;
  }
  const strategy = settings.word('jobshardingstrategytype') || settings.word('jobshardingstrategyclass');
  const allocation = allocations.find(([pattern]) => pattern.test(strategy))?.[1];
  if (strategy === 'SINGLE_SHARDING_BALANCE') entry.set({ placement: { order: 'TURN' } });
  else if (allocation === undefined) entry.note(`its strategy ${quoted(strategy)} becomes the next free worker`);
  if (count === 1 && parameters.length === 0) return;
  entry.set({
    sharding: {
      count,
      ...(parameters.length > 0 && { parameters: Array.from(parameters, (value) => value ?? '') }),
      ...(allocation !== undefined && { allocation }),
    },
  });
}
