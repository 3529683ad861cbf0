import type { AlertRule } from '../grpc/generated/lts/v1/AlertRule.ts';

/** The rules that `lts alert setup` and the console give a new channel, by name. */
export const firstRules: Readonly<Record<string, AlertRule>> = { all: {}, failed: { on: ['FAILED'] } };
