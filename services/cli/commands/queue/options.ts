import { decimal, int, orNone } from '../../../../shared/config/kinds.js';
import { group } from '../../options/common-options.js';

export const queueOptions = { group: { ...group, description: 'Only this group.' } } as const;

export const queueLimitOptions = {
  backlog: {
    schema: orNone(int({ min: 0 })),
    description: 'Maximum number of jobs that wait or are ready. Further jobs are refused.',
  },
  maxRunning: {
    schema: orNone(int({ min: 0, max: 2_147_483_647 })),
    description: 'Maximum number of attempts at the same time, over all workers. 0 pauses the group.',
  },
  startsPerSecond: {
    schema: orNone(decimal({ min: 0.001, max: 1_000_000 })),
    description: 'Maximum number of attempts that start per second, such as 0.5.',
  },
} as const;
