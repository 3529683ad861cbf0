import pg from 'pg';
import { type Application, applicationOf, smaller } from './application.ts';
import { differences, violations } from './judge.ts';
import type { Entry } from './ledger.ts';
import { play } from './play.ts';

export interface Failure {
  violations: string[];
  application: Application;
}

const ruleOf = (violation = ''): string => violation.split(':')[0] ?? '';

/**
 * Plays an application undisturbed and disturbed, and returns what is wrong.
 *
 * @param postgresUrl a database whose store is deleted before each run. Default: SQLite
 */
export async function check(application: Application, postgresUrl?: string): Promise<string[]> {
  const run = async (isDisturbed: boolean): Promise<Entry[]> => {
    if (postgresUrl !== undefined) {
      const client = new pg.Client({ connectionString: postgresUrl });
      await client.connect();
      await client.query('DROP SCHEMA IF EXISTS lts CASCADE');
      await client.end();
    }
    return play(application, isDisturbed, postgresUrl);
  };
  const calm = await run(false);
  const found = [...violations(application, calm)];
  if (found.length > 0) return found;
  const disturbed = await run(true);
  return [...violations(application, disturbed), ...differences(application, calm, disturbed)];
}

/** Removes jobs, steps, lines, flags and events for as long as the first violated rule stays violated. */
export async function shrink(
  failure: Failure,
  judge: (application: Application) => Promise<string[]>,
): Promise<Failure> {
  const rule = ruleOf(failure.violations[0]);
  let least = failure;
  for (let i = 0; ;) {
    const application = [...smaller(least.application)][i];
    if (application === undefined) return least === failure ? least : shrink(least, judge);
    const found = (await judge(application)).filter((each) => ruleOf(each) === rule);
    if (found.length > 0) least = { application, violations: found };
    else i++;
  }
}

/** Returns the shrunk failure of a seed as JSON, or undefined if all holds. */
export async function checkSeed(seed: number, postgresUrl?: string): Promise<string | undefined> {
  const application = applicationOf(seed);
  const found = await check(application, postgresUrl);
  if (found.length === 0) return undefined;
  return JSON.stringify(await shrink({ application, violations: found }, (each) => check(each, postgresUrl)));
}
