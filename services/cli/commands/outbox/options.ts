import { bool, int } from '../../../../shared/config/kinds.ts';
import { databaseSettings } from '../../../job-client/relay/config.ts';

export const outboxStatusOptions = {
  ...databaseSettings,
  limit: { schema: int({ min: 0 }), default: 100, description: 'Maximum number of refused rows to list.' },
} as const;

export const outboxResendOptions = {
  ...databaseSettings,
  newIds: {
    schema: bool(),
    default: false,
    description:
      'Also resends rows whose id is too old or in use, under a new id. Their jobs then run even if they have run before.',
  },
} as const;
