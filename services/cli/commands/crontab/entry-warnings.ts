import { cronDefaults, hasBackground, withoutFinalAmpersand } from './job-from-entry.ts';
import { type CronEntry, hasNoBreakSpace } from './read-crontab.ts';

/** Pattern of a sixth time field: the weekday of an expression with seconds, or a year. */
const timeField = /^(?:[\d*?,/#L-]|sun|mon|tue|wed|thu|fri|sat)+$/i;
/** A usual system account, or a word before `cd`. The programs of this host say nothing about those of the agent. */
const userColumn =
  /^(?:(?:www-data|nobody|daemon|apache|ubuntu|ec2-user)\s|(?:postgres|mysql|deploy)\s+\/|(?!(?:if|while|until|time|command|builtin|eval)\s)[a-z_][\w-]*\s+cd\s)/;

/** Returns warnings for an entry that probably does not do what its author expects. */
export function warningsOf({ command, text, user, variables, schedule }: CronEntry): string[] {
  const [first = '', second = ''] = command.split(/[ \t]+/);
  const { SHELL: shell = cronDefaults.SHELL } = variables;
  const warnings: [applies: boolean, text: string][] = [
    [
      schedule === '@reboot',
      '@reboot runs at each start of an agent, not of its host: also after an update of the agent, and on one that has started within the last minute. A daemon that it starts is stopped when the run ends, so use a service manager for that',
    ],
    [timeField.test(first) && second !== '', `cron has five time fields, so the command begins with ${first}`],
    [
      user === '' && userColumn.test(command),
      `the command begins with ${first}; if that is the user of the entry, import with --system`,
    ],
    [
      text.replaceAll('\\%', '%') !== command,
      'the command ends at %, as in cron, and the rest is its input; write \\% for the character',
    ],
    [
      withoutFinalAmpersand(command) !== command,
      'the final & is left out, since an agent ends what a command leaves running',
    ],
    [
      hasBackground(command, shell),
      'an & (in sh also &>) starts a command in the background, whose failure is not noticed; the run waits for it, unless it is in ( )',
    ],
    [hasNoBreakSpace(command), 'the command has a no-break space (U+00A0 or its like), which does not separate words'],
  ];
  return warnings.filter(([applies]) => applies).map(([, warning]) => warning);
}
