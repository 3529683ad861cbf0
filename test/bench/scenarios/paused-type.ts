import type { Options } from '../options.ts';
import { type Report, roundMs, table } from '../report.ts';
import { figuresOf, type Load, measureLoads } from './keys.ts';
import { ratioRange, whole } from './numbers.ts';

/** Measures plain jobs behind the ready jobs of a paused type, against the same jobs alone. */
export function pausedType(options: Options): Promise<Report> {
  const { store, beside, keyedJobs, rounds, payload } = options;
  const loads: Load[] = [
    { name: 'alone', title: 'alone' },
    {
      name: 'behind_paused_type',
      title: `behind ${whole(beside)} jobs of a paused type`,
      park: (parked) => parked.parkInOneType(beside, 'x'.repeat(payload)),
    },
  ];
  return measureLoads(options, loads, (stages) => {
    const all = stages.map(figuresOf);
    const [alone, behind] = all;
    const faults = all.filter(({ lost, duplicates }) => lost + duplicates > 0);
    return {
      text: [
        `types: ${store}; ${whole(keyedJobs)} jobs a round; medians of ${rounds} rounds`,
        table(
          ['jobs', 'jobs/s', 'rate to alone', 'processor µs a job'],
          all.map((each) => [
            each.load.title,
            whole(each.jobsPerSecond),
            ratioRange(each.rates, alone?.rates ?? []),
            whole(each.processorUs),
          ]),
        ),
      ].join('\n'),
      json: { types: { beside, rate_ratio: roundMs((behind?.jobsPerSecond ?? 0) / (alone?.jobsPerSecond ?? 0)) } },
      fault:
        faults.length === 0 ? undefined : `jobs were lost or repeated: ${faults.map(({ load }) => load.name).join()}`,
    };
  });
}
