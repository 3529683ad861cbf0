import type { CopiedTable } from './copied-table.ts';

/** The tables of the audit, tokens and logins. */
export const accessTables: readonly CopiedTable[] = [
  {
    // The records are numbered again, in their order.
    name: 'audit',
    columns: [
      ['at', 'bigint'],
      ['jobs', 'bigint'],
      ['run_count', 'bigint'],
      ...(
        [
          'caller',
          'via',
          'address',
          'method',
          'node_group',
          'target',
          'old_value',
          'new_value',
          'reason',
          'message',
          'task_ids',
        ] as const
      ).map((name) => [name, 'text'] as const),
    ],
    select: `SELECT at, jobs, run_count, caller, via, address, method, node_group, target, old_value, new_value, reason, message, task_ids FROM audit ORDER BY seq`,
  },
  {
    name: 'revoked',
    columns: [
      ['name', 'text'],
      ['token_id', 'text'],
      ['revoked_at', 'bigint'],
    ],
    select: 'SELECT name, token_id, revoked_at FROM revoked',
  },
  {
    name: 'login_user',
    columns: [
      ['name', 'text'],
      ['password', 'text'],
      ['roles', 'text'],
      ['stamp', 'text'],
      ['created_at', 'bigint'],
      ['changed_at', 'bigint'],
    ],
    select: 'SELECT name, password, roles, stamp, created_at, changed_at FROM login_user',
  },
  {
    name: 'login_session',
    columns: [
      ['id', 'text'],
      ['name', 'text'],
      ['address', 'text'],
      ['device', 'text'],
      ['stamp', 'text'],
      ['created_at', 'bigint'],
      ['used_at', 'bigint'],
      ['ends_at', 'bigint'],
    ],
    select: 'SELECT id, name, address, device, stamp, created_at, used_at, ends_at FROM login_session',
  },
  {
    name: 'login_key',
    columns: [
      ['id', 'int'],
      ['key', 'text'],
    ],
    select: 'SELECT id, key FROM login_key',
  },
];
