import { bool, int, text } from '../../../../shared/config/kinds.ts';

export const failStoreListOptions = {
  dead: {
    schema: bool(),
    default: false,
    description: 'Only dead entries, which are not sent again until you resend them.',
  },
  limit: { schema: int({ min: 1, max: 1_000 }), default: 100, description: 'Maximum number of entries.' },
} as const;

export const feedbackListOptions = {
  submitGroup: { schema: text(), description: 'Only results for this JobClient group.' },
  ...failStoreListOptions,
} as const;

export const feedbackResendOptions = {
  submitGroup: { schema: text(), description: 'Resends all dead results of this JobClient group.' },
} as const;
