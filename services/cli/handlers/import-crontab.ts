import { execFileSync } from 'node:child_process';
import type { ValuesOf } from '../../../shared/config/settings.js';
import { LtsError, messageOf } from '../../../shared/errors/lts-error.js';
import type { Job } from '../../../shared/grpc/generated/lts/v1/Job.js';
import type { SubmitResult__Output } from '../../../shared/grpc/generated/lts/v1/SubmitResult.js';
import { formatInstant } from '../../../shared/schedule/instant.js';
import { planOf, spreadOf, timetableOf } from '../../../shared/schedule/schedule-plan.js';
import { readText } from '../../../shared/text/read-text.js';
import { systemClock } from '../../../shared/time/clock.js';
import type { ClientHandler } from '../command.js';
import type { importCrontabOptions } from '../crontab/import-options.js';
import { jobFromEntry } from '../crontab/job-from-entry.js';
import { type Crontab, readCrontab } from '../crontab/read-crontab.js';
import { readInput } from '../read-input.js';
import type { Target } from '../target.js';
import { UsageError } from '../usage-error.js';

type ImportOptions = ValuesOf<typeof importCrontabOptions>;

/** What became of a line. */
interface ImportedLine {
  line: number;
  outcome: 'TAKEN' | 'WOULD_TAKE' | 'NOT_TAKEN' | 'NO_EFFECT';
  task_id: string;
  /** Next fire in ISO 8601. Empty if there is none. */
  next: string;
  text: string;
  job?: Job;
}

const mostCharacters = 1024 * 1024;
/** Jobs that one call may carry. */
const mostInCall = 100;

/** lts import crontab: makes a schedule of each entry, and says what became of each line. */
export const importCrontab: ClientHandler<ImportOptions> = async ({ args: [file], options, target, output }) => {
  const text = file === undefined ? ownCrontab(options.user) : readFile(file);
  if (text.length > mostCharacters) throw new UsageError('that is no crontab: it has more than 1 MiB');
  const isSystem = options.system || /^\/etc\/(crontab$|cron\.d\/)/.test(file ?? '');
  const crontab = readCrontab(text, isSystem);
  refuseMissingSystem(crontab, isSystem);
  const lines = linesOf(crontab, options);
  const wanted = lines.filter(({ job }) => job !== undefined);
  if (!options.dryRun)
    for (let at = 0; at < wanted.length; at += mostInCall) await submit(wanted.slice(at, at + mostInCall), target);
  const sorted = lines.toSorted((a, b) => a.line - b.line).map(({ job: _job, ...line }) => line);
  output.data(sorted, () => ({
    head: ['line', 'outcome', 'task id', 'next time', 'entry or reason'],
    rows: sorted.map((each) => [String(each.line), each.outcome, each.task_id, each.next, each.text]),
  }));
  if (sorted.length === 0) output.message('the crontab has no entries');
  const taken = sorted.filter(({ outcome }) => outcome === 'TAKEN').length;
  if (taken > 0)
    output.message(
      `${taken} ${taken === 1 ? 'entry is a schedule' : 'entries are schedules'} now; remove ${taken === 1 ? 'it' : 'them'} from the crontab, or they run twice. Agents of group ${options.group} need --allow-programs ${shellsOf(wanted)}`,
    );
  return sorted.some(({ outcome }) => outcome === 'NOT_TAKEN') ? 'failed' : 'ok';
};

function readFile(file: string): string {
  try {
    return readText(readInput(file, 1, 'that is no crontab'));
  } catch (error) {
    throw error instanceof UsageError ? error : new UsageError(`cannot read ${file}: ${messageOf(error)}`);
  }
}

function ownCrontab(user: string | undefined): string {
  try {
    return execFileSync('crontab', ['-l', ...(user === undefined ? [] : ['-u', user])], { encoding: 'utf8' });
  } catch (error) {
    throw new UsageError(`crontab -l failed, so give the file of the crontab: ${messageOf(error)}`);
  }
}

/** Without --system, the user would be taken for the command. */
function refuseMissingSystem({ entries }: Crontab, isSystem: boolean): void {
  const entry = entries.find(({ command }) => /^root\s/.test(command));
  if (!isSystem && entry !== undefined)
    throw new UsageError(`line ${entry.line} has root before its command, as system crontabs have; add --system`);
}

function linesOf({ entries, unread, idle }: Crontab, options: ImportOptions): ImportedLine[] {
  const { group, user = '', node, dryRun } = options;
  const zone = options.zone ?? Intl.DateTimeFormat().resolvedOptions().timeZone;
  const taken = new Map<string, number>();
  const lines = entries.map((entry): ImportedLine => {
    const none = { line: entry.line, outcome: 'NOT_TAKEN', task_id: '', next: '' } as const;
    try {
      const job = jobFromEntry(entry, { group, zone, user, node });
      const taskId = job.task_id ?? '';
      const before = taken.get(taskId) ?? 0;
      taken.set(taskId, before + 1);
      // The same command at several times.
      const task_id = before === 0 ? taskId : `${taskId}-${before + 1}`;
      return {
        ...{ line: entry.line, outcome: dryRun ? 'WOULD_TAKE' : 'TAKEN', task_id, text: entry.command },
        next: nextOf({ ...job, task_id }),
        job: { ...job, task_id },
      };
    } catch (error) {
      if (!(error instanceof LtsError)) throw error;
      return { ...none, text: error.message };
    }
  });
  const others = (outcome: ImportedLine['outcome'], from: Crontab['unread']): ImportedLine[] =>
    from.map(({ line, text, reason }) => ({
      line,
      outcome,
      task_id: '',
      next: '',
      text: `${text.slice(0, 60)}: ${reason}`,
    }));
  return [...lines, ...others('NOT_TAKEN', unread), ...others('NO_EFFECT', idle)];
}

function nextOf(job: Job): string {
  const now = systemClock.now();
  const plan = planOf(job, now);
  const next = plan && timetableOf(plan, spreadOf(job.node_group ?? '', job.task_id ?? '')).next(now);
  return next === undefined ? '' : (formatInstant(next) ?? '');
}

async function submit(lines: readonly ImportedLine[], target: Target): Promise<void> {
  const jobs = lines.map(({ job }) => job ?? {});
  const { results } = await target.call<{ results: SubmitResult__Output[] }>((clients, call, done) =>
    clients.job.submitJobs({ jobs }, call, done),
  );
  results.forEach(({ outcome, reason, message }, index) => {
    const line = lines[index];
    if (outcome !== 'SUBMIT_OUTCOME_REJECTED' || line === undefined) return;
    line.outcome = 'NOT_TAKEN';
    line.text = `${reason}: ${message}`;
  });
}

function shellsOf(lines: readonly ImportedLine[]): string {
  return [...new Set(lines.map(({ job }) => job?.script?.program ?? ''))].join(',');
}
