import { Metadata } from '@grpc/grpc-js';
import { expect, it } from 'vitest';
import { recordCaller } from '../../../shared/access/caller.ts';
import { Rights } from '../../../shared/access/rights.ts';
import type { Handlers } from '../../../shared/grpc/handlers.ts';
import { alertService } from './alert-service.ts';
import { userService } from './user-service.ts';

type List = (request: object, call: object) => Promise<Record<string, unknown>>;

const handlers = { unary: (handle: unknown) => handle } as Handlers;
const rows = Array.from({ length: 1_002 }, (_, n) => ({
  id: String(n),
  kind: 'NO_WORKER',
  solvedAt: 0,
  values: {},
  count: 1,
  subject: '',
  cause: '',
  node_group: `g${n}`,
}));
const deps = {
  ownership: { requireAccepting: () => undefined },
  loginKeys: { isNeeded: true },
  sessions: { list: () => rows },
  problems: { refresh: () => undefined, overview: () => ({ problems: rows, unknown: [] }) },
} as never;

it.each([
  ['problems', alertService(handlers, deps)['ListProblems'] as unknown as List],
  ['sessions', userService(handlers, deps)['ListSessions'] as unknown as List],
])('has the %s beyond 1,000 on a second page', async (name, list) => {
  const call = { metadata: new Metadata(), getPeer: () => '' };
  recordCaller(call, { name: 'admin', rights: new Rights(['administer']) } as never);
  const first = await list({ node_group: '', page_token: '' }, call);
  const second = await list({ node_group: '', page_token: first['next_page_token'] }, call);
  expect(first[name]).toHaveLength(1_000);
  expect(second).toMatchObject({ [name]: [{}, {}], next_page_token: '' });
});
