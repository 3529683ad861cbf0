import { Logger, parseCronItems, run, type Runner } from 'graphile-worker';
import pg from 'pg';
import { serve } from '../frame/child.ts';
import { machineNow } from '../frame/machine-clock.ts';
import { StartRecord } from '../frame/start-record.ts';
import { systemClock } from '../../../shared/time/clock.ts';
import { type GraphileSettings, rethrow, taskName } from './graphile-settings.ts';

const record = new StartRecord();
let settings: GraphileSettings | undefined;
let pool: pg.Pool | undefined;
let runner: Runner | undefined;

/**
 * Adds lines of a crontab, which all fire at the start of each minute, the finest unit. Returns how many were loaded a
 * second.
 */
async function load(count: number): Promise<number> {
  if (settings === undefined) throw new Error('it is not open');
  const begun = machineNow();
  pool = new pg.Pool({ connectionString: settings.url, max: settings.maxPoolSize });
  pool.on('error', rethrow).on('connect', (client) => void client.on('error', rethrow));
  runner = await run({
    pgPool: pool,
    noHandleSignals: true,
    logger: new Logger(() => () => undefined),
    preset: { worker: settings.worker },
    taskList: {
      [taskName]: (payload) => {
        const { number, _cron } = payload as { number: number; _cron: { ts: string } };
        record.add(number, Date.parse(_cron.ts), systemClock.now());
      },
    },
    parsedCronItems: parseCronItems(
      Array.from({ length: count }, (_, number) => ({
        task: taskName,
        match: '* * * * *',
        identifier: `schedule-${number}`,
        payload: { number },
      })),
    ),
  });
  return (count / (machineNow() - begun)) * 1_000;
}

serve({
  open(given: GraphileSettings) {
    settings = given;
  },
  load,
  starts: () => record.all(),
  async close() {
    await runner?.stop();
    await pool?.end();
  },
});
