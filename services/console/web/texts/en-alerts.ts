import { counted } from './en-counted.ts';

/** Texts of a kind of the catalog. A kind or field without any is shown by its name. */
interface KindTexts {
  title: string;
  fields: Record<string, readonly [label: string, hint?: string]>;
  /** Placeholder for an empty field in a list. */
  defaults?: Record<string, string>;
}

const kinds: Record<string, KindTexts> = {
  calendar: {
    title: 'Calendars',
    fields: {
      bases: ['Built on'],
      rules: [
        'Rules',
        'The last rule that fits decides. Days: SAT-SUN, 12-25, 2026-10-01..2026-10-07. Hours: 12:00-13:00',
      ],
      local: ['Only for the namespace in its name'],
      valid_until: ['Complete until', 'A date such as 2026-12-31'],
    },
  },
  channel: {
    title: 'Channels',
    fields: {
      format: ['Format'],
      url: ['Address', 'https://…, or smtp://user:password@host:587. A hidden value stays as it is'],
      mail_to: ['Mail to'],
      mail_from: ['Mail from'],
      sign_with: ['Signing key'],
      language: ['Language'],
      body_template: ['Body template', 'JSON, whose texts may have {{title}}, {{text}} and {{status}}'],
    },
  },
  alert: {
    title: 'Rules',
    defaults: { on: 'built-in', node_groups: 'all' },
    fields: {
      on: ['Problems', 'None means the built-in ones'],
      node_groups: ['Groups', 'Such as shop, etl-*. Empty means all'],
      task_id: ['Task'],
      min_count: ['Minimum runs'],
      by: ['Deadline', 'A cron expression, for NOT_SUCCEEDED'],
      calendar: ['Calendar', 'Its closed times have no deadline'],
      severity: ['Severity'],
      to: ['Channels'],
    },
  },
  silence: {
    title: 'Silences',
    fields: {
      kind: ['Problem', 'Such as NO_WORKER. Empty fields match all problems'],
      node_group: ['Group'],
      subject: ['Task, type or node'],
    },
  },
};

/** English texts of problems, alerts and the catalog. */
export const enAlerts = {
  problem: {
    rule: (name: string): string => `rule ${name}`,
    stale: 'no recent report',
    silencedUntil: 'silenced until',
    unknown: (count: number): string =>
      `There is no recent report on ${counted(count, 'partition')}, so problems may be missing.`,
    truncated: 'There are more problems than the list can hold.',
  },
  alerts: {
    silence: 'Silence',
    silenceTitle: 'Silence this problem?',
    silenceHelp: 'It stays in the list, but causes no notices.',
    duration: 'Duration',
    reason: 'Reason',
    silenced: (until: string): string => `Silenced until ${until}.`,
    end: 'End now',
    endTitle: (name: string): string => `End the silence ${name}?`,
    endHelp: 'Its problems cause notices again.',
    ended: (name: string): string => `The silence ${name} has ended.`,
    notices: 'Notices',
    notice: 'Notice',
    channel: 'Channel',
    sent: 'Sent',
    notSent: 'Not sent',
    noNotices: 'No notice has been sent yet.',
    onlyAllGroups: 'Notices need the role read in all groups.',
    test: 'Send a test',
    testing: 'Sending…',
    tested: (name: string): string => `The test notice was delivered to ${name}.`,
    testFailed: (name: string, why: string): string => `The test notice was not delivered to ${name}: ${why}`,
    acknowledge: 'Acknowledge',
    acknowledgeTitle: 'End this problem for everybody?',
    acknowledged: 'The problem is acknowledged.',
    noChannel: 'Nobody is told of problems yet',
    noChannelHelp: 'This command makes a channel, sends a test, and adds rules for problems and failed jobs:',
    noRules: 'There are no rules, so no notice is sent.',
  },
  calendars: {
    title: 'Calendars',
    one: 'Calendar',
    none: 'There are none. A calendar keeps schedules from firing on holidays, at weekends or outside office hours.',
    showMonth: 'Month',
    otherMonths: 'Other months',
    earlier: 'Earlier',
    later: 'Later',
    open: 'open',
    closed: 'closed',
    onlyOpen: (times: string): string => `${times}, if open`,
    orNext: (times: string): string => `${times}, or the next open day`,
    orPrevious: (times: string): string => `${times}, or the open day before`,
    onOpenDay: (times: string, day: number): string =>
      `${times}, only on ${day === -1 ? 'the last open day' : `open day ${Math.abs(day)}${day < 0 ? ' from the end' : ''}`} of the month`,
  },
  catalog: {
    title: 'Catalog',
    kinds,
    name: 'Name',
    none: 'There are none.',
    add: 'Add…',
    addTitle: (list: string): string => `Add to ${list}`,
    editTitle: (name: string): string => `Edit ${name}`,
    deleteHelp: 'This cannot be undone.',
    list: 'Separated by commas',
    badValue: (field: string, text: string): string => `${field}: "${text}" is not valid`,
  },
};
