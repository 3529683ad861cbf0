import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { elasticJobEntries } from '../../../services/cli/commands/import/elasticjob.ts';

/** Imports the first of these files. Returns the class and the hour of each job, or why it is left out. */
async function imported(files: Record<string, string>, profile?: string[]): Promise<string[]> {
  const folder = mkdtempSync(join(tmpdir(), 'lts-spring-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  for (const [name, text] of Object.entries(files)) writeFileSync(join(folder, name), text);
  const context = { zone: 'UTC', group: 'shop', now: 0, profile };
  const entries = await elasticJobEntries([join(folder, Object.keys(files)[0] ?? '')], context);
  return entries.map(
    ({ job, leftOut }) => leftOut ?? `${String(job['type'])} ${String(job['cron_expression']).split(' ')[2]}`,
  );
}

const base = "elasticjob: { jobs: { bill: { elasticJobClass: Bill, cron: '0 0 1 * * ?' } } }\n";
const at = (job: string, hour: number): string => `elasticjob.jobs.${job}.cron: 0 0 ${hour} * * ?\n`;
const on = (profile: string): string => `---\nspring: { config.activate.on-profile: '${profile}' }\n`;
const application = (top: string): Record<string, string> => ({
  'application.yml': `${top}\n${base}${on('dev')}${at('reset', 2)}${on('prod')}${at('bill', 3)}`,
});

it('merges the base with the active profile, and names the jobs of others', async () => {
  const files = application('spring.profiles.active: prod');
  expect(await imported(files)).toEqual(['Bill 3', expect.stringContaining('not in the active profile "prod"')]);
  expect(await imported(files, ['dev'])).toEqual(['Bill 1', 'reset 2']);
  expect(await imported(files, ['default'])).toEqual(['Bill 1']);
  expect(await imported(application('spring.profiles.group.live: [prod]'), ['live'])).toEqual(['Bill 3']);
});

it.each<[string, string[]?]>([[''], ['spring.profiles.active: ${ENV:dev}'], ['', ['prdo']]])(
  'asks for the profile with %j %j',
  async (top, profile) => {
    await expect(imported(application(top), profile)).rejects.toThrow(/"dev", "prod".*--profile/);
  },
);

it('reads the files of profiles in their order, negations, and the older form', async () => {
  const files = {
    'application.yml': `${base}${on('!eu & prod')}${at('tax', 4)}---\nspring.profiles: eu\n${at('vat', 5)}`,
    'application-eu.yml': at('bill', 6),
    'application-prod.yml': at('bill', 7),
  };
  expect(await imported(files, ['prod', 'eu'])).toEqual(['Bill 6', 'vat 5']);
  expect(await imported(files, ['prod'])).toEqual(['Bill 7', 'tax 4']);
});

it('leaves out only the job whose number is a placeholder', async () => {
  const files = { 'application.yml': `${base}elasticjob.jobs.other.sharding-total-count: \${n:3}` };
  expect(await imported(files)).toEqual(['Bill 1', expect.stringContaining('"${n:3}"')]);
});

it.each([
  [{ 'application.properties': 'elasticjob.jobs.a.cron=0 0 1 * * ?' }, 'Java properties'],
  [{ 'application.yml': base, 'application.properties': 'elasticjob.enabled=false' }, 'Java properties'],
  [{ 'jobs.xml': '<?xml version="1.0"?><beans/>' }, 'XML'],
])('names the format of %j', async (files, format) => {
  await expect(imported(files)).rejects.toThrow(format);
});
