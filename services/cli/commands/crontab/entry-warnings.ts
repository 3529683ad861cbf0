import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { cronDefaults, hasBackground, withoutFinalAmpersand } from './job-from-entry.js';
import { type CronEntry, hasNoBreakSpace } from './read-crontab.js';

/** Pattern of a sixth time field: the weekday of an expression with seconds, or a year. */
const timeField = /^(?:[\d*?,/#L-]|sun|mon|tue|wed|thu|fri|sat)+$/i;
/** Shell built-ins and keywords that a path or another command can follow. */
const shellWords = new Set(['cd', 'command', 'eval', 'exec', 'if', 'source', 'time', 'until', 'while']);

/** Returns warnings for an entry that probably does not do what its author expects. */
export function warningsOf({ command, text, user, variables, schedule }: CronEntry): string[] {
  const [first = '', second = ''] = command.split(/[ \t]+/);
  const { PATH: path = cronDefaults.PATH, SHELL: shell = cronDefaults.SHELL } = variables;
  const isCommand = (word: string): boolean =>
    word.startsWith('/') ||
    shellWords.has(word) ||
    (word !== '' && path.split(':').some((folder) => existsSync(join(folder, word))));
  const warnings: [applies: boolean, text: string][] = [
    [
      schedule === '@reboot',
      '@reboot runs at each start of an agent, not of its host: also after an update of the agent, and on one that has started within the last minute',
    ],
    [timeField.test(first) && second !== '', `cron has five time fields, so the command begins with ${first}`],
    [
      user === '' && /^[a-z_][\w-]*$/.test(first) && !timeField.test(first) && !isCommand(first) && isCommand(second),
      `${first} is no program on this host; if it is the user of the entry, import with --system`,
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
