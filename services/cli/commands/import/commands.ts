import { type ClientCommand, command, type CommandSet } from '../../command.ts';
import type { Importer } from './import-jobs.ts';
import { importCalendarOptions, importElasticJobOptions, importJobsOptions } from './options.ts';

const tableFiles = 'Dumps of MySQL or MariaDB, or CSV files with a header. Use - for standard input.';

interface Source {
  name: string;
  what: string;
  files: string;
  example: string;
  options?: typeof importJobsOptions;
  importer: () => Promise<Importer>;
}

function importCommand({ name, what, files, example, options = importJobsOptions, importer }: Source): ClientCommand {
  return command({
    path: ['import', name],
    description: `Prints ${what} as a file for lts apply, and what was changed or left out. Needs no server.`,
    arguments: [{ name: 'file', required: true, variadic: true, description: files }],
    options,
    examples: [`lts import ${name} ${example} > jobs.yaml`],
    exits: [],
    hasCallExits: false,
    exitMeanings: { failed: 'A job was left out, or the command failed.' },
    handler: async () => (await import('./import-jobs.ts')).importJobs(await importer()),
  });
}

/** `lts import`: commands that turn files of other programs into files for `lts apply`. */
export const importCommands: CommandSet = {
  nouns: {
    import:
      'Converts the jobs of other schedulers: xxl-job, quartz, elasticjob, lts, crontab. Holiday files: calendar.',
  },
  commands: [
    importCommand({
      name: 'xxl-job',
      what: 'the jobs of XXL-JOB',
      files: tableFiles,
      example: 'xxl_job.sql --zone Asia/Shanghai',
      importer: async () => (await import('./xxl-job.ts')).xxlJobEntries,
    }),
    importCommand({
      name: 'quartz',
      what: 'the triggers of Quartz',
      files: tableFiles,
      example: 'qrtz_*.csv --zone Europe/Berlin --group billing',
      importer: async () => (await import('./quartz.ts')).quartzEntries,
    }),
    importCommand({
      name: 'elasticjob',
      what: 'the jobs of ElasticJob',
      files: 'Copies of the nodes NAMESPACE/JOB/config, or YAML files of Spring Boot.',
      options: importElasticJobOptions,
      example: 'shop/*/config --zone Asia/Shanghai',
      importer: async () => (await import('./elasticjob.ts')).elasticJobEntries,
    }),
    importCommand({
      name: 'lts',
      what: 'the cron and repeat jobs of LTS for Java',
      files: tableFiles,
      example: 'lts.sql --zone Asia/Shanghai',
      importer: async () => (await import('./lts.ts')).ltsEntries,
    }),
    command({
      path: ['import', 'calendar'],
      description: 'Prints holiday files as a calendar for lts apply, and the titles of their events. Needs no server.',
      arguments: [
        { name: 'file', required: true, variadic: true, description: 'ICS or CSV files. Use - for standard input.' },
      ],
      options: importCalendarOptions,
      examples: ['lts import calendar holidays.ics --name work --weekend SAT-SUN > work.yaml'],
      exits: [],
      hasCallExits: false,
      handler: async () => (await import('./calendar/import-calendar.ts')).importCalendar,
    }),
  ],
};
