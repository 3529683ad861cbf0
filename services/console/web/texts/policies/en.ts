/** English texts for the policies of a job. Defaults have no text, since they are not shown. */
export const enPolicies = {
  labels: {
    retries: 'Retries',
    retryDelay: 'Retry delay',
    jitter: 'Jitter',
    timeout: 'Time limit',
    workerLoss: 'Lost worker',
    maxLost: 'Lost attempts at most',
    priority: 'Priority',
    limitKey: 'Key',
    startWithin: 'Start within',
    feedback: 'Result goes to',
    resources: 'Resources',
    period: 'Period',
    overlap: 'Overlapping runs',
    misfire: 'Missed times',
  },
  onlyDefaults: 'Defaults',
  fixedPeriod: (from: string, until: string): string => `${from} – ${until}`,
  period: (unit: string, offset: number, length: number): string =>
    offset === -length
      ? `Previous ${length === 1 ? unit : `${length} ${unit}s`}`
      : `${length} ${unit}${length === 1 ? '' : 's'}, offset ${offset}`,
  doubling: (delay: string): string => `${delay}, doubling`,
  noTimeout: 'None',
  workerLoss: { ON_WORKER_LOSS_FAIL: 'No new attempt', ON_WORKER_LOSS_REQUEUE: 'New attempt' } as Readonly<
    Record<string, string>
  >,
  sources: {
    job: (rule: string): string => `${rule} (as submitted)`,
    type: (rule: string): string => `${rule} (from its type)`,
    run: (rule: string): string => `${rule} (from the run that has added it)`,
  },
  blocking: {
    BLOCKING_STRATEGY_SERIAL: 'Queued',
    BLOCKING_STRATEGY_COVER_EARLY: 'Previous one cancelled',
    BLOCKING_STRATEGY_CONCURRENT: 'Allowed',
  } as Readonly<Record<string, string>>,
  misfire: {
    MISFIRE_ACTION_SKIP: 'Skipped',
    MISFIRE_ACTION_FIRE_ALL: 'All run late',
  } as Readonly<Record<string, string>>,
};
