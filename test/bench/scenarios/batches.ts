import { median } from '../frame/statistics.ts';
import type { Options } from '../options.ts';
import { type Report, table } from '../report.ts';
import { ratio, whole } from './numbers.ts';
import { onStage } from './subtasks.ts';

/** Compares the times of plain parts and parts of a job type for the same names, up to the last result, in turns. */
export function batches(options: Options): Promise<Report> {
  return onStage(options, async (stage) => {
    const times = { runParts: [] as number[], typedParts: [] as number[] };
    const calls = ['runParts', 'typedParts'] as const;
    for (const call of calls) await stage.timeOfNamed(call, Math.ceil(options.jobs / 10));
    for (let round = 0; round < options.rounds; round++)
      for (const call of round % 2 === 0 ? calls : calls.toReversed())
        times[call].push(await stage.timeOfNamed(call, options.jobs));
    const run = median(times.runParts);
    const typed = median(times.typedParts);
    const row = [whole(run), whole(typed), ratio(typed, run)];
    return {
      text: [
        `batches: ${options.store}; ${whole(options.jobs)} parts; medians of ${options.rounds}`,
        table(['plain ms', 'type.part ms', 'ratio'], [row]),
      ].join('\n'),
      json: {
        scenario: 'batches',
        store: options.store,
        parts: options.jobs,
        typed_ratio: typed / run,
      },
      fault: undefined,
    };
  });
}
