import { join } from 'node:path';
import { packageRoot } from '../../../shared/package-root.ts';

/** Returns the path of a sample file. */
export const sourcePath = (name: string): string => join(packageRoot, 'test/harness/import/sources', name);

/** The sample files of each importer, and the zone of their scheduler. Each secret in them begins with SECRET. */
export const sources = {
  'xxl-job': { files: ['xxl-job.sql'], zone: 'Asia/Shanghai' },
  quartz: { files: ['quartz.sql'], zone: 'America/New_York' },
  elasticjob: { files: ['shop/report/config', 'shop/ping/config', 'application.yml'], zone: 'Asia/Shanghai' },
  lts: { files: ['lts_cron_job_queue.csv', 'lts_suspend_job_queue.csv'], zone: 'Asia/Shanghai' },
};
