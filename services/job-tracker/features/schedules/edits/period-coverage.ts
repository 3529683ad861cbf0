import { LtsError } from '../../../../../shared/errors/lts-error.ts';

/** What a caller says about the data of a run that it starts. */
export interface Coverage {
  /** Whether it gives a payload or parameters. */
  hasOwnData: boolean;
  isSample: boolean;
  isWhole: boolean;
}

/**
 * Throws INVALID_ARGUMENT unless a run with its own data says whether it is a sample or does the work of its whole period.
 *
 * @param isForPeriod whether the schedule runs each period once
 */
export function checkCoverage(taskId: string, isForPeriod: boolean, { hasOwnData, isSample, isWhole }: Coverage): void {
  const refuse = (message: string): never => {
    throw new LtsError('INVALID_ARGUMENT', message);
  };
  if (isSample && isWhole) refuse('give only one of --sample and --whole-period');
  if (!isForPeriod && (isSample || isWhole))
    refuse(
      `${taskId} is no schedule that runs each data period once, so ${isSample ? '--sample' : '--whole-period'} has no meaning; leave it out`,
    );
  if (isSample && !hasOwnData)
    refuse(
      'a sample needs a payload or parameters that select some of the data; without them it would process the whole period',
    );
  if (isForPeriod && hasOwnData && !isSample && !isWhole)
    refuse(
      `the run has its own payload or parameters, and ${taskId} runs each period once; give --sample if they select only some of the data, or --whole-period if the run does all work of its period (in code: sample, whole_period)`,
    );
}
