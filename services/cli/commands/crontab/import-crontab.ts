import { execFileSync } from 'node:child_process';
import { neverAt } from '../../../../shared/schedule/never.ts';
import type { ValuesOf } from '../../../../shared/config/settings.ts';
import { LtsError, messageOf } from '../../../../shared/errors/lts-error.ts';
import type { Job } from '../../../../shared/grpc/generated/lts/v1/Job.ts';
import type { Schedule__Output } from '../../../../shared/grpc/generated/lts/v1/Schedule.ts';
import { formatInstant } from '../../../../shared/schedule/instant.ts';
import { planOf, timetableOf } from '../../../../shared/schedule/schedule-plan.ts';
import { spreadOf } from '../../../../shared/schedule/spread.ts';
import { systemClock } from '../../../../shared/time/clock.ts';
import type { ClientHandler } from '../../command.ts';
import { warningsOf } from './entry-warnings.ts';
import { mailRules } from './mail-rules.ts';
import type { importCrontabOptions } from './options.ts';
import { type Match, matchEntries } from './imported-schedules.ts';
import { type ImportSettings, jobFromEntry, taskIdPrefix } from './job-from-entry.ts';
import { type CronEntry, type Crontab, crontabText, readCrontab } from './read-crontab.ts';
import { changeSchedule, createSchedules, withCrontabFields } from './store-entries.ts';
import { allSchedules } from '../schedule/all-schedules.ts';
import type { Output } from '../../output/output.ts';
import { readInput } from '../../options/read-input.ts';
import { scheduleChanges } from '../schedule/schedule-changes.ts';
import type { Target } from '../../target.ts';
import { UsageError } from '../../usage-error.ts';
import { counted } from '../../../../shared/text/counted.ts';
import { groupInNamespace } from '../../../../shared/namespace/groups.ts';

type ImportOptions = ValuesOf<typeof importCrontabOptions>;

/** Import result of one line. */
interface ImportedLine {
  line: number;
  outcome: 'TAKEN' | 'WOULD_TAKE' | 'NOT_TAKEN' | 'NO_EFFECT';
  task_id: string;
  /** Next fire in ISO 8601. Empty if there is none. */
  next: string;
  text: string;
  /** The change to the schedule of the line. Empty if the line is not taken. */
  change: 'CREATED' | 'CHANGED' | 'UNCHANGED' | '';
  warnings: string[];
}

/** Import result of an entry, with the job to send. */
interface PlannedLine extends ImportedLine {
  job?: Job;
  known?: Schedule__Output | undefined;
}

/** Maximum jobs in one call. */
const maxJobsInCall = 100;

/** lts import crontab: creates a schedule for each entry and prints the result of each line. */
export const importCrontab: ClientHandler<ImportOptions> = async ({ args: [file], options, target, output }) => {
  const isSystem = options.system || /^\/etc\/(crontab$|cron\.d\/)/.test(file ?? '');
  const crontab = readCrontab(readCrontabText(file, options.user), isSystem);
  refuseMissingSystem(crontab, isSystem);
  const { user = '', node, dryRun } = options;
  const group = groupInNamespace(target.namespace, options.group);
  const place = { group, user, node, isSystem, zone: options.zone ?? Intl.DateTimeFormat().resolvedOptions().timeZone };
  const { matches, left } = matchEntries(crontab.entries, place, await schedulesOf(options, target, output));
  const planned: PlannedLine[] = [];
  for (const [entry, match] of matches) planned.push(await plan(entry, match, place, target));
  if (!dryRun) await storeSchedules(planned, target);
  const lines = [...planned.map(({ job: _job, known: _known, ...line }) => line), ...otherLines(crontab)];
  lines.sort((a, b) => a.line - b.line);
  output.data(lines, () => ({
    head: ['line', 'outcome', 'task id', 'next time', 'entry or reason', 'change'],
    rows: lines.map((each) => [String(each.line), each.outcome, each.task_id, each.next, each.text, each.change]),
  }));
  if (lines.length === 0) output.message('the crontab has no entries');
  for (const { line, warnings } of lines) for (const warning of warnings) output.message(`line ${line}: ${warning}`);
  for (const taskId of left)
    output.message(
      `${taskId} is not in this crontab and stays; if it has left it: lts schedule delete --task-id ${taskId} --group ${group}`,
    );
  const mailed = [...matches].filter((_, at) => planned[at]?.outcome !== 'NOT_TAKEN');
  const rules = mailRules(
    mailed.map(([{ variables }, { taskId }]) => ({ taskId, variables })),
    group,
  );
  if (rules !== undefined)
    output.message(
      `MAILTO gets no mail yet. For mails about failures, save this with your mail server as url, and run lts apply on it:\n\n${rules}\n`,
    );
  const taken = lines.filter(({ outcome }) => outcome === 'TAKEN').length;
  if (taken > 0)
    output.message(
      `${counted(taken, 'entry is a schedule', 'entries are schedules')} now; remove ${taken === 1 ? 'it' : 'them'} from the crontab, or they run twice. Agents of group ${group} need --allow-programs ${shellsOf(planned)}`,
    );
  return lines.some(({ outcome }) => outcome === 'NOT_TAKEN') ? 'failed' : 'ok';
};

function readCrontabText(file: string | undefined, user: string | undefined): string {
  const bytes = file === undefined ? readUserCrontab(user) : readInput(file, 1, 'that is no crontab');
  try {
    return crontabText(bytes);
  } catch (error) {
    throw new UsageError(`cannot read ${file ?? 'the crontab'}: ${messageOf(error)}`);
  }
}

function readUserCrontab(user: string | undefined): Buffer {
  try {
    return execFileSync('crontab', ['-l', ...(user === undefined ? [] : ['-u', user])]);
  } catch (error) {
    throw new UsageError(`crontab -l failed, so give the file of the crontab: ${messageOf(error)}`);
  }
}

/** Refuses a system crontab without --system, because its user column would be read as the command. */
function refuseMissingSystem({ entries }: Crontab, isSystem: boolean): void {
  const entry = entries.find(({ command }) => /^root\s/.test(command));
  if (!isSystem && entry !== undefined)
    throw new UsageError(`line ${entry.line} has root before its command, as system crontabs have; add --system`);
}

/** Reads the schedules of earlier imports. A dry run also works without a server. */
async function schedulesOf(
  { group, dryRun }: ImportOptions,
  target: Target,
  output: Output,
): Promise<Schedule__Output[]> {
  const schedules: Schedule__Output[] = [];
  try {
    for await (const schedule of allSchedules(target, { node_group: group, text: taskIdPrefix, with_jobs: true }))
      schedules.push(schedule);
  } catch (error) {
    if (!dryRun || !(error instanceof LtsError)) throw error;
    output.message(`this shows a first import, since the schedules cannot be read: ${error.message}`);
  }
  return schedules;
}

async function plan(
  entry: CronEntry,
  { taskId, known, duplicateTask }: Match,
  place: ImportSettings,
  target: Target,
): Promise<PlannedLine> {
  const warnings = warningsOf(entry);
  let own: Job;
  try {
    own = { ...jobFromEntry(entry, place), task_id: taskId };
  } catch (error) {
    if (!(error instanceof LtsError)) throw error;
    return { ...notTaken(entry.line, error.message), warnings };
  }
  if (duplicateTask !== undefined)
    warnings.push(`${duplicateTask} has the same command, so it may run twice on one node`);
  const job = known === undefined ? own : withCrontabFields(known, own);
  const isSame = known !== undefined && (await scheduleChanges(known, job, target)) === '';
  const change = known === undefined ? 'CREATED' : isSame ? 'UNCHANGED' : 'CHANGED';
  const next = known?.state === 'SCHEDULE_STATE_SUSPENDED' ? '' : nextFireOf(job);
  return {
    line: entry.line,
    outcome: 'WOULD_TAKE',
    task_id: taskId,
    next,
    text: entry.command,
    change,
    warnings,
    job,
    known,
  };
}

function notTaken(line: number, text: string): ImportedLine {
  return { line, outcome: 'NOT_TAKEN', task_id: '', next: '', text, change: '', warnings: [] };
}

function otherLines({ invalid, ineffective }: Crontab): ImportedLine[] {
  const shown = ({ line, text, reason }: Crontab['invalid'][number]): ImportedLine =>
    notTaken(line, `${text.slice(0, 60)}: ${reason}`);
  return [
    ...invalid.map(shown),
    ...ineffective.map((each): ImportedLine => ({ ...shown(each), outcome: 'NO_EFFECT' })),
  ];
}

function nextFireOf(job: Job): string {
  const now = systemClock.now();
  const plan = planOf(job, now);
  const next = plan && timetableOf(plan, spreadOf(job.node_group ?? '', job.task_id ?? '')).next(now);
  return next === undefined || next === neverAt ? '' : (formatInstant(next) ?? '');
}

/** Creates and updates the schedules, and records the outcome in each line. */
async function storeSchedules(lines: readonly PlannedLine[], target: Target): Promise<void> {
  const recordOutcome = (line: PlannedLine, refusal?: LtsError): void => {
    if (refusal === undefined) line.outcome = 'TAKEN';
    else Object.assign(line, { outcome: 'NOT_TAKEN', change: '', text: `${refusal.reason}: ${refusal.message}` });
  };
  const created = lines.filter(({ change }) => change === 'CREATED');
  for (let at = 0; at < created.length; at += maxJobsInCall) {
    const batch = created.slice(at, at + maxJobsInCall);
    const refusals = await createSchedules(
      batch.map(({ job = {} }) => job),
      target,
    );
    batch.forEach((line, index) => recordOutcome(line, refusals[index]));
  }
  for (const line of lines) {
    if (line.known === undefined || line.job === undefined) continue;
    try {
      if (line.change === 'CHANGED') await changeSchedule(line.known, line.job, target);
      recordOutcome(line);
    } catch (error) {
      if (!(error instanceof LtsError)) throw error;
      recordOutcome(line, error);
    }
  }
}

function shellsOf(lines: readonly PlannedLine[]): string {
  return [...new Set(lines.flatMap(({ job }) => job?.script?.program ?? []))].join(',');
}
