import type { ValuesOf } from '../../../../shared/config/settings.ts';
import { groupForm } from '../../../../shared/job/job-names.ts';
import { counted } from '../../../../shared/text/counted.ts';
import { systemClock } from '../../../../shared/time/clock.ts';
import type { ClientHandler } from '../../command.ts';
import { maxDefinitionsMiB } from '../../job-input/yaml/read-entries.ts';
import { parseTime } from '../../options/parse-time.ts';
import { formatRows } from '../../output/columns.ts';
import type { Output } from '../../output/output.ts';
import { UsageError } from '../../usage-error.ts';
import { yamlOf } from '../../../../shared/definitions/yaml-text.ts';
import { writeDefinitionFiles } from '../definitions/out-dir.ts';
import { checkEntries } from './check-entries.ts';
import { type Entry, type ImportContext, oneLine, zoneOption } from './entry.ts';
import type { importJobsOptions } from './options.ts';

/** Reads the files of one scheduler and maps its jobs. Throws UsageError. */
export type Importer = (files: readonly string[], context: ImportContext) => Promise<Entry[]>;

/** lts import xxl-job, quartz, elasticjob, lts: prints a file for `lts apply`, and what became of each job. */
export function importJobs(importer: Importer): ClientHandler<ValuesOf<typeof importJobsOptions>> {
  return async ({ args, options, output }) => {
    const context = contextOf(options);
    const start = options.start === undefined ? 0 : parseTime('--start', options.start, context.now);
    const entries = await importer(
      args.filter((file) => file !== undefined),
      context,
    );
    const mismatches = checkEntries(entries, start, context.now);
    const order = new Intl.Collator('en', { numeric: true });
    const nameOf = ({ job }: Entry): string => `${String(job['node_group'])} ${String(job['task_id'])}`;
    entries.sort((a, b) => order.compare(nameOf(a), nameOf(b)));
    const taken = entries.filter(({ leftOut }) => leftOut === undefined);
    const report = entries.map(reportOf);
    const texts = taken.map(entryText);
    if (options.outDir !== undefined) writeDefinitionFiles(options.outDir, { jobs: texts });
    // Keys with x- do not disturb `lts apply`.
    output.data({ jobs: taken.map(({ job }) => job), 'x-report': report }, () =>
      options.outDir === undefined ? fileText(texts) : '',
    );
    printReport(report, output);
    if (mismatches > 0)
      output.message(
        `warning: ${counted(mismatches, 'job does', 'jobs do')} not fire at the stored next time; check --zone`,
      );
    if (options.outDir === undefined && Buffer.byteLength(fileText(texts)) > maxDefinitionsMiB * 1024 * 1024)
      output.message(`warning: lts apply reads files of up to ${maxDefinitionsMiB} MiB; import again with --out-dir`);
    return taken.length < entries.length ? 'failed' : 'ok';
  };
}

function contextOf({
  zone,
  group,
  profile,
}: ValuesOf<typeof importJobsOptions> & Pick<ImportContext, 'profile'>): ImportContext {
  if (group !== undefined && !groupForm.test(group))
    throw new UsageError(`--group ${group} is not a name of up to 64 letters, digits and ._:-`);
  return { zone: zoneOption(zone), group, profile, now: systemClock.now() };
}

interface ReportRow {
  outcome: 'TAKEN' | 'CHANGED' | 'LEFT_OUT';
  source: string;
  node_group: string;
  task_id: string;
  suspended: boolean;
  reasons: string[];
}

function reportOf({ source, job, notes, leftOut }: Entry): ReportRow {
  const taken = leftOut === undefined ? job : {};
  return {
    outcome: leftOut !== undefined ? 'LEFT_OUT' : notes.length > 0 ? 'CHANGED' : 'TAKEN',
    source,
    node_group: (taken['node_group'] ?? '') as string,
    task_id: (taken['task_id'] ?? '') as string,
    suspended: taken['suspended'] === true,
    reasons: (leftOut === undefined ? notes : [leftOut]).map(oneLine),
  };
}

function printReport(report: readonly ReportRow[], output: Output): void {
  const rows = report.map(({ outcome, source, node_group: group, task_id: task, suspended, reasons }) => [
    ...[outcome, source, group, task],
    suspended ? 'yes' : '',
    reasons.join(' | '),
  ]);
  if (rows.length > 0 && !output.isJson)
    output.message(formatRows({ head: ['outcome', 'source', 'group', 'task', 'suspended', 'reasons'], rows }));
  const count = (outcome: ReportRow['outcome']): number => report.filter((row) => row.outcome === outcome).length;
  output.message(`${count('TAKEN')} taken, ${count('CHANGED')} changed, ${count('LEFT_OUT')} left out`);
}

function entryText({ job, notes }: Entry): string {
  return [...notes.map((note) => `# ${oneLine(note)}`), yamlOf([job])].join('\n');
}

function fileText(texts: readonly string[]): string {
  return texts.length === 0 ? 'jobs: []' : ['jobs:', ...texts].join('\n');
}
