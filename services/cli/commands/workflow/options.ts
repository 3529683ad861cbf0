import { text } from '../../../../shared/config/kinds.js';

export const holdOptions = {
  until: {
    schema: text({ word: 'time' }),
    description: 'Time at which the run goes on by itself: 2026-12-31T23:00:00Z, +2h, or milliseconds since 1970.',
  },
} as const;
