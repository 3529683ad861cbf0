import { bool, choice, int, list, path, text, verbatim } from '../../../../shared/config/kinds.ts';

export const importJobsOptions = {
  zone: {
    schema: text({ max: 64, word: 'zone' }),
    description: "Time zone of the old scheduler's Java process. Required for times that have no zone of their own.",
  },
  group: { schema: text(), description: 'Group for all jobs. Default: the groups of the source.' },
  start: {
    schema: text({ word: 'time' }),
    description:
      'Time of the switch from the old scheduler, such as 2027-01-04T00:00:00+08:00. No schedule fires before it.',
  },
  outDir: {
    schema: path('folder'),
    description:
      'Empty folder into which the jobs are written as several files. Use it if a single file would be too large for lts apply.',
  },
} as const;

export const importElasticJobOptions = {
  ...importJobsOptions,
  profile: {
    schema: list(text({ word: 'name' })),
    description: 'Active profiles of Spring Boot, or default for none. Default: spring.profiles.active of the file.',
  },
} as const;

const columnRoles = ['date', 'until', 'end', 'open', 'closed', 'note', 'ignore'] as const;
export type ColumnRole = (typeof columnRoles)[number];

export const importCalendarOptions = {
  name: { schema: text(), required: true, description: 'Name of the calendar.' },
  weekend: { schema: list(text({ word: 'days' })), description: 'Weekdays that are closed too, such as SAT-SUN.' },
  match: {
    schema: text({ max: 4_096, word: 'regex' }),
    description: 'Takes only the events whose title matches this pattern, ignoring case. Default: all.',
  },
  where: {
    schema: list(verbatim({ pattern: /^[^=]+=/, form: 'name=regex', word: 'name=regex', max: 4_096 }), {
      commas: false,
    }),
    description:
      'Takes only the events whose column or ICS property matches this pattern, ignoring case. Can be repeated.',
  },
  column: {
    schema: list(
      text({
        pattern: new RegExp(`^[^=]+=(${columnRoles.join('|')})$`),
        form: `name=role, with one of ${columnRoles.join(', ')}`,
        word: 'name=role',
      }),
      { commas: false },
    ),
    description:
      'Role of a CSV column: date, until (the last day), end (the day after it), open, closed, note or ignore. Can be repeated.',
  },
  encoding: {
    schema: text({ max: 64, word: 'name' }),
    description: 'Encoding of the files that are not Unicode, such as shift_jis, gbk, big5 or windows-1252.',
  },
  open: {
    schema: text({ max: 4_096, word: 'regex' }),
    default: '(?<![不无無免停非消][止用需必要须須再予补補行]*)(补班|補班|上班)|[(（]班[)）]',
    description: 'Events whose title matches this pattern are working days.',
  },
  years: {
    schema: int({ min: 1, max: 100 }),
    default: 10,
    description: 'Number of years, from this one, for which recurring events are written out.',
  },
  keepHours: { schema: bool(), default: false, description: 'Takes the hours of events, not their whole days.' },
  zone: {
    schema: text({ max: 64, word: 'zone' }),
    description: 'Time zone into which the times of events are converted. Default: that of each event or of the file.',
  },
  dateOrder: {
    schema: choice(['dmy', 'mdy']),
    description: 'Order of day and month in CSV dates such as 01/02/2026.',
  },
} as const;
