import { counted } from './en-counted.js';

/** English texts for the policies of a job. */
export const enPolicies = {
  policy: {
    fixedPeriod: (from: string, until: string): string => `Processes the period from ${from} until ${until}`,
    period: (unit: string, offset: number, length: number): string =>
      offset === -length
        ? `Processes the ${length === 1 ? unit : counted(length, unit)} before its scheduled time`
        : `Processes ${counted(length, unit)}, beginning with ${unit} ${offset} (0 has the scheduled time)`,
    noRetry: 'Is not retried',
    retries: (count: number, delay: string, isGrowing: boolean): string =>
      `Is retried up to ${count === 1 ? 'once' : `${count} times`}, first after ${delay}${isGrowing ? ', then twice as long each time' : ''}`,
    timeout: (duration: string): string => `Is stopped after ${duration}`,
    noTimeout: 'May run for any time',
    atLeastOnce: 'Runs again if its worker is lost',
    atMostOnce: 'Never runs again if its worker is lost',
    priority: (priority: string): string => `Has priority ${priority} (standard is 100, smaller runs first)`,
    limitKey: (key: string): string => `Shares the limits and turns of the key ${key}`,
    startWithin: (duration: string): string => `Fails without running unless it begins within ${duration}`,
    feedback: (group: string): string => `Sends its result to ${group}`,
    needs: (amounts: string): string => `Needs ${amounts} on its worker`,
    jitter: (share: string): string => `Each retry comes up to ${share} earlier`,
  },
  blocking: {
    SERIAL: 'If the previous run has not ended, the next one waits for it',
    DISCARD_LATER: 'If the previous run has not ended, the next one is discarded',
    COVER_EARLY: 'If the previous run has not ended, it is cancelled',
    CONCURRENT: 'Runs may overlap',
  },
  misfire: {
    FIRE_ONCE: 'Of times that were missed, the newest one runs late',
    SKIP: 'Times that were missed do not run',
    FIRE_ALL: 'All times that were missed run late',
  },
};
