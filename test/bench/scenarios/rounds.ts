import type { Contender, Measurement, Percentiles, Work } from '../contender.ts';
import { median } from '../frame/statistics.ts';
import { ratioRange } from './numbers.ts';

/** Results of one contender over all rounds: medians of the figures, sums of the faults. */
export interface Standing {
  name: string;
  /** The work of each round. */
  work: Work;
  rounds: Measurement[];
  jobsPerSecond: number;
  submitToStartMs: Percentiles;
  callMs: number;
  lost: number;
  duplicates: number;
  wrongResults: number;
  processorUs: number;
}

/**
 * Lets the contenders work in turn (A B C, A B C, …), so that a slow moment of the machine affects all of them. Each
 * turn starts on an empty store and stops its servers, so that nothing runs in the background of another one.
 */
export async function alternate(
  contenders: Contender[],
  workOf: (contender: Contender) => Work,
  rounds: number,
  onTurn: (round: number, name: string, result: Measurement) => void,
): Promise<Standing[]> {
  const measured = contenders.map((contender) => ({
    contender,
    work: workOf(contender),
    results: [] as Measurement[],
  }));
  for (let round = 1; round <= rounds; round++) {
    for (const { contender, work, results } of measured) {
      const result = await turn(contender, work);
      results.push(result);
      onTurn(round, contender.name, result);
    }
  }
  return measured.map(({ contender, work, results }) => standing(contender.name, work, results));
}

/** Returns the median and the range of the ratios within each round. Empty for a contender against itself. */
export function ratioOf(
  above: Pick<Standing, 'rounds'>,
  below: Pick<Standing, 'rounds'>,
  figure: (round: Measurement) => number,
): string {
  return above === below ? '' : ratioRange(above.rounds.map(figure), below.rounds.map(figure));
}

async function turn(contender: Contender, work: Work): Promise<Measurement> {
  try {
    await contender.start();
    return await contender.run(work);
  } finally {
    await contender.stop();
  }
}

function standing(name: string, work: Work, rounds: Measurement[]): Standing {
  const middle = (value: (round: Measurement) => number): number => median(rounds.map(value));
  const sum = (value: (round: Measurement) => number): number =>
    rounds.reduce((total, round) => total + value(round), 0);
  return {
    name,
    work,
    rounds,
    jobsPerSecond: middle((round) => round.jobsPerSecond),
    submitToStartMs: {
      p50: middle((round) => round.submitToStartMs.p50),
      p99: middle((round) => round.submitToStartMs.p99),
    },
    callMs: middle((round) => round.callMs),
    lost: sum((round) => round.lost),
    duplicates: sum((round) => round.duplicates),
    wrongResults: sum((round) => round.wrongResults),
    processorUs: middle((round) => round.processorUs),
  };
}
