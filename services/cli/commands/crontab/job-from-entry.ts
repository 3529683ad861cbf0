import { createHash } from 'node:crypto';
import { isReboot } from '../../../../shared/schedule/never.ts';
import { basename } from 'node:path';
import type { Job } from '../../../../shared/grpc/generated/lts/v1/Job.ts';
import { newId } from '../../../../shared/ids.ts';
import { checkJob } from '../../../../shared/job/check-job.ts';
import type { CronEntry } from './read-crontab.ts';

/** Import settings that the crontab itself does not contain. */
export interface ImportSettings {
  group: string;
  zone: string;
  /** User for a crontab without a user column. Empty: the user of the worker. */
  user: string;
  /** Node that runs the jobs. Undefined: any of the group. */
  node: string | undefined;
}

/** The variables that cron sets if the crontab does not. */
export const cronDefaults = { PATH: '/usr/bin:/bin:/usr/sbin:/sbin', SHELL: '/bin/sh' } as const;
/** Variables that cron derives from the user, ignoring the crontab. */
const userVariables = new Set(['LOGNAME', 'USER']);
/** Variables that cron and the locale define. Any other may be a secret. */
const plainVariable = /^(?:PATH|SHELL|HOME|MAILTO|MAILFROM|CRON_TZ|RANDOM_DELAY|CONTENT_TYPE|TZ|LANG|LC_[A-Z]+)$/;
export const taskIdPrefix = 'cron:';

/** Job fields that the crontab controls. Users may set all others on the schedule. */
export const crontabFields: readonly string[] = [
  'payload',
  'cron_expression',
  'cron_dialect',
  'time_zone',
  'script.program',
  'script.arguments',
  'script.environment',
  'script.plain_variables',
  'script.folder',
  'script.user',
];

/** Maximum overlapping runs of an entry. Without it, all times of an agent's outage would run at its return. */
const maxLiveRuns = 5;

/**
 * Builds the schedule that runs an entry in its shell, with its environment. Throws INVALID_ARGUMENT and CRON_INVALID.
 */
export function jobFromEntry(entry: CronEntry, place: ImportSettings): Job {
  const { schedule, user, command, input } = entry;
  const variables: Record<string, string> = { ...cronDefaults, ...entry.variables };
  const { SHELL: shell = cronDefaults.SHELL, HOME: home = '', CRON_TZ: zone = place.zone } = variables;
  const environment = Object.fromEntries(Object.entries(variables).filter(([name]) => !userVariables.has(name)));
  return checkJob({
    task_id: taskIdsOf(entry, place)[0],
    node_group: place.group,
    instance_id: newId(),
    ...(input === '' ? {} : { payload: input }),
    script: {
      program: shell,
      arguments: ['-c', `${hasBackground(command, shell) ? 'trap wait EXIT; ' : ''}${withoutFinalAmpersand(command)}`],
      environment,
      plain_variables: Object.keys(environment).filter((name) => plainVariable.test(name)),
      folder: home,
      user: user || place.user,
    },
    cron_expression: schedule,
    cron_dialect: 'UNIX',
    time_zone: zone,
    ...(!isReboot(schedule) && { rely_on_prev_cycle: false, blocking_policy: { limit: maxLiveRuns } }),
    ...(place.node === undefined ? {} : { placement: { nodes: [place.node], only_nodes: true } }),
  });
}

/** Strips a final & from the command. Cron leaves such a command running; an agent would kill it and report success. */
export function withoutFinalAmpersand(command: string): string {
  const trimmed = command.trimEnd();
  return /[^\\&<>|]&$/.test(trimmed.slice(-2)) ? trimmed.slice(0, -1).trimEnd() : command;
}

/** Whether a POSIX shell starts a part of the command in the background, apart from a final &. dash does so at &>, too. */
export function hasBackground(command: string, shell: string): boolean {
  const name = basename(shell);
  if (!/^(?:|a|ba|da|k|z)sh$/.test(name)) return false;
  const unquoted = withoutFinalAmpersand(command).replaceAll(/\\.|'[^']*'|"(?:\\.|[^"\\])*"|\s#.*/gs, '_');
  const operators = name === 'bash' || name === 'zsh' ? /&&|[<>|]&|&>/g : /&&|[<>|]&/g;
  return unquoted.replaceAll(operators, '').includes('&');
}

/**
 * Returns the possible task ids of an entry, such as cron:backup.sh-1f9a03 for /opt/backup.sh --full. A new schedule
 * takes the first. The ids derive from user and command, so a changed crontab can be imported again. Ids of release
 * 0.14 and earlier do not depend on the node.
 */
export function taskIdsOf({ user, text }: CronEntry, place: ImportSettings): string[] {
  // This split differs slightly from cron's, but the ids of existing schedules depend on it.
  const [command = '', ...lines] = text.split(/(?<!\\)%/).map((part) => part.replaceAll('\\%', '%'));
  const input = lines.map((line) => `${line}\n`).join('');
  const first = command.split(/\s+/).find((word) => word !== '' && !word.includes('=')) ?? '';
  const name =
    basename(first)
      .replaceAll(/[^A-Za-z0-9._-]/g, '')
      .slice(0, 60) || 'command';
  const idOf = (...more: string[]): string => {
    const hash = createHash('sha256')
      .update([user || place.user, command, input, ...more].join('\0'))
      .digest('hex');
    return `${taskIdPrefix}${name}-${hash.slice(0, 6)}`;
  };
  return place.node === undefined ? [idOf()] : [idOf(place.node), idOf()];
}
