import { describe, expect, it } from 'vitest';
import { Rights } from '../../../shared/access/rights.ts';
import { LtsError } from '../../../shared/errors/lts-error.ts';
import { VirtualClock } from '../../../test/kit/virtual-clock.ts';
import type { Gateway } from '../rpc/gateway.ts';
import { type Caller, Callers, limitsOf, mayCall } from './callers.ts';

const callerWith = (...grants: string[]): Caller => ({ name: 'anna', token: 't', rights: new Rights(grants), key: '' });
const tokenWith = (claims: object): string =>
  ['{"alg":"EdDSA"}', JSON.stringify(claims), 'x'].map((part) => Buffer.from(part).toString('base64url')).join('.');

describe('the limits of a caller', () => {
  it('name what a token does not allow everywhere, and where it does', () => {
    const limits = limitsOf(callerWith('read', 'operate:shop', 'operate:etl-*'));
    expect(limits['AdminService/ListQueues']).toBeUndefined();
    expect(limits['JobService/RetryJobs']).toEqual({ roles: ['operate'], groups: ['shop', 'etl-*'] });
    expect(limits['AdminService/ResendFeedback']).toEqual({ roles: ['operate'], groups: [] });
    expect(limits['payloads']?.groups).toEqual(['shop', 'etl-*']);
    expect(mayCall(callerWith('submit'), '/lts.v1.AdminService/ListQueues')).toBe(false);
  });

  it('are none for administrators, and where no token is needed', () => {
    // Only workers make these calls.
    const ofWorkers = [
      'JobService/SaveCheckpoint',
      'JobService/RestKey',
      'JobService/PlaceShards',
      'JobService/ReadBatch',
      'JobService/SaveJournals',
      'JobService/SaveStream',
      'JobService/Emit',
      'WorkerService/Work',
      'TaskService/TakeTasks',
      'TaskService/ExtendTask',
      'TaskService/EndTask',
      'TaskService/ExchangeTasks',
      'TaskService/LeaveGroup',
      'TaskService/OpenJournal',
      'TaskService/RecordSteps',
    ];
    expect(Object.keys(limitsOf(callerWith('administer'))).filter((name) => !ofWorkers.includes(name))).toEqual([]);
    expect(limitsOf({ name: '', token: undefined, rights: undefined, key: '' })).toEqual({});
  });
});

describe('a token', () => {
  it('is checked by the gateway, again every 30 s, and nobody is logged out because it is away', async () => {
    const clock = new VirtualClock();
    let answer: LtsError | undefined;
    let calls = 0;
    const call = async (): Promise<Buffer> => {
      calls += 1;
      if (answer !== undefined) throw answer;
      return Buffer.alloc(0);
    };
    const callers = new Callers({ call } as unknown as Gateway, clock, true);
    const token = tokenWith({ sub: 'anna', exp: clock.now() / 1_000 + 3_600, roles: ['read'] });
    await expect(callers.callerOf(undefined)).rejects.toMatchObject({ reason: 'TOKEN_INVALID' });
    expect(await callers.callerOf(token)).toMatchObject({ name: 'anna', key: 'read' });
    await callers.callerOf(token);
    expect(calls).toBe(1);

    answer = new LtsError('NO_TRACKER', 'away');
    await clock.advance(31_000);
    expect(await callers.callerOf(token)).toMatchObject({ name: 'anna' });
    expect(calls).toBe(2);
    const other = tokenWith({ sub: 'bob', exp: clock.now() / 1_000 + 3_600, roles: ['administer'] });
    await expect(callers.callerOf(other)).rejects.toMatchObject({ reason: 'NO_TRACKER' });

    answer = new LtsError('TOKEN_INVALID', 'revoked');
    await clock.advance(31_000);
    await expect(callers.callerOf(token)).rejects.toMatchObject({ reason: 'TOKEN_INVALID' });
  });
});

it('the token of a provider has the roles of its map, and shares no answers, whatever its claim roles says', async () => {
  const clock = new VirtualClock();
  const gateway = { call: async () => Buffer.alloc(0) } as unknown as Gateway;
  const claims = { sub: 'anna', exp: clock.now() / 1_000 + 3_600, roles: ['administer'] };
  const roleMap = { roles: { administer: ['read:shop'] } };
  const provider = { name: 'sso', issuer: 'https://id.example.com', keys: [], nameClaim: 'sub', scopes: [], roleMap };
  const token = tokenWith({ ...claims, iss: provider.issuer });
  const known = await new Callers(gateway, clock, true, () => [provider]).callerOf(token);
  expect([known.name, limitsOf(known)['AdminService/ListQueues']?.groups]).toEqual(['sso/anna', ['shop']]);
  const unaware = new Callers(gateway, clock, true);
  expect((await unaware.callerOf(token)).key).not.toBe((await unaware.callerOf(tokenWith(claims))).key);
});
