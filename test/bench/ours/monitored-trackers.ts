import { systemClock } from '../../../shared/time/clock.ts';
import { every } from '../../../shared/time/every.ts';
import { addAlertRules } from './alert-rules.ts';
import { startTrackers, type Trackers, type TrackersOptions } from './servers.ts';

const scrapeIntervalMs = 1_000;
const ruleCount = 100;

/**
 * Starts trackers with all the monitoring whose cost `--monitored` measures. Their `stop` rejects if a scrape has failed,
 * because the row would then measure less than it says.
 */
export async function startMonitoredTrackers(options: TrackersOptions): Promise<Trackers> {
  const trackers = await startTrackers({ ...options, metrics: true });
  await addAlertRules(trackers, ruleCount);
  const scrapes: Promise<unknown>[] = [];
  const scrapeAll = (): void => {
    for (const address of trackers.metrics) scrapes.push(scrape(address).catch((error: unknown) => error));
  };
  scrapeAll();
  const timer = every(systemClock, scrapeIntervalMs, scrapeAll);
  return {
    ...trackers,
    stop: async () => {
      timer.cancel();
      const failure = (await Promise.all(scrapes)).find((error) => error !== undefined);
      await trackers.stop();
      if (failure !== undefined) throw new Error('a scrape has failed', { cause: failure });
    },
  };
}

async function scrape(address: string): Promise<void> {
  const text = await (await fetch(`http://${address}/metrics`)).text();
  if (!text.includes('\nlts_partitions ')) throw new Error(`${address} answered: ${text.slice(0, 200)}`);
}
