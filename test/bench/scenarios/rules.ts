import { systemClock } from '../../../shared/time/clock.ts';
import { storeParent } from '../frame/disk.ts';
import type { Options } from '../options.ts';
import { addAlertRules } from '../ours/alert-rules.ts';
import { startTrackers, type Trackers } from '../ours/servers.ts';
import { type Report, table } from '../report.ts';
import { decimals } from './numbers.ts';

const ruleCount = 1_000;
/** Time in which the trackers finish their start and their first look at the rules. */
const settleMs = 15_000;

async function cpuSecondsOf({ metrics: [address] }: Trackers): Promise<number> {
  const text = await (await fetch(`http://${address}/metrics`)).text();
  return Number(/^process_cpu_seconds_total (\S+)$/m.exec(text)?.[1]);
}

/** Measures the processor time of two idle trackers side by side, one of them with alert rules. */
export async function rules({ store, minutes }: Options): Promise<Report> {
  const started: Trackers[] = [];
  try {
    for (const count of [0, ruleCount]) {
      const trackers = await startTrackers({ parent: storeParent(), store, trackers: 1, metrics: true });
      started.push(trackers);
      await addAlertRules(trackers, count);
    }
    await systemClock.sleep(settleMs);
    const before = await Promise.all(started.map(cpuSecondsOf));
    await systemClock.sleep(minutes * 60_000);
    const after = await Promise.all(started.map(cpuSecondsOf));
    const [without = 0, withRules = 0] = after.map(
      (seconds, i) => ((seconds - (before[i] ?? 0)) / (minutes * 60)) * 100,
    );
    return {
      text: [
        `rules: ${store}; percent of one core that an idle tracker uses`,
        table(['without rules', `with ${ruleCount} rules`], [[decimals(without), decimals(withRules)]]),
      ].join('\n'),
      json: { scenario: 'rules', store, rules: ruleCount, cpu_percent_without: without, cpu_percent: withRules },
      fault: undefined,
    };
  } finally {
    for (const trackers of started) await trackers.stop();
  }
}
