import { join } from 'node:path';
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import { TaskTracker } from '../../../services/task-tracker/index.ts';
import type { CatalogValue } from '../../../shared/grpc/generated/lts/v1/CatalogValue.ts';
import type { RequestOf, ResponseOf, UnaryName } from '../../../shared/grpc/methods.ts';
import { silentLogger } from '../../../shared/log/logger.ts';
import { eventually } from '../../kit/eventually.ts';
import { lts } from '../../kit/lts.ts';
import { Scene, yearly } from './borders/scene.ts';

const scene = new Scene();
beforeAll(() => scene.start());
afterAll(() => scene.stop());

/** Calls the gateway with a token that has these roles, separated by spaces. */
async function call<Name extends UnaryName>(
  roles: string,
  name: Name,
  request: RequestOf<Name>,
): Promise<ResponseOf<Name>> {
  return scene.call(scene.addresses.gateway, await scene.token(...roles.split(' ')), name, request);
}

const put = (roles: string, name: string, value: CatalogValue): Promise<unknown> =>
  call(roles, 'CatalogService/PutCatalogEntry', { name, value });
const closed = (day: string): CatalogValue => ({ calendar: { rules: [{ days: [day] }] } });
const silence = (group: string): CatalogValue => ({ silence: { node_group: group, until: Date.now() + 3_600_000 } });
const refused = { reason: 'NOT_PERMITTED' };

it('a change of a calendar needs the role in each group that uses it, also through another calendar', async () => {
  await put('operate:hr-*', 'hr-days', closed('2090-01-02'));
  await put('operate:prod:*', 'prod:paydays', { calendar: { bases: ['hr-days'] } });
  await put('operate:hr-*', 'hr-days', closed('2090-01-03'));
  await scene.submit('prod:shop', 'pay', { ...yearly, time_zone: 'UTC', calendar: { name: 'prod:paydays' } });
  await expect(put('operate:hr-*', 'hr-days', closed('2090-01-04'))).rejects.toMatchObject({
    ...refused,
    message: expect.not.stringContaining('prod'),
  });
  await put('operate:hr-*', 'hr-days', closed('2090-01-03'));
  await put('operate:hr-* operate:prod:shop', 'hr-days', closed('2090-01-04'));
});

it('nobody outside a namespace can use its own calendar, and so keep it from changing', async () => {
  const local = (day: string): CatalogValue => ({ calendar: { rules: [{ days: [day] }], local: true } });
  await put('operate:prod:*', 'prod:own', local('2090-01-02'));
  const job = (name: string): object => ({ ...yearly, time_zone: 'UTC', calendar: { name } });
  await scene.submit('prod:shop', 'inside', job('own'));
  await expect(scene.submit('test:shop', 'outside', job('prod:own'))).rejects.toThrow('there is no calendar');
  await put('operate:prod:*', 'prod:own', local('2090-01-03'));
  await expect(put('operate:prod:own', 'prod:own', local('2090-01-04'))).rejects.toMatchObject(refused);
});

it('a namespace that is at its limit of failure handlers does not block another', async () => {
  const declare = (group: string, count: number): Promise<unknown> => {
    const handlers = Array.from({ length: count }, (_, i) => ({ node_group: group, type: `t${i}`, handler_type: 'h' }));
    const request = { node_group: group, owner: 'app', revision: 1, failure_handlers: handlers };
    return call(`submit:${group}`, 'ScheduleService/ApplyDefinitions', request);
  };
  for (let i = 0; i < 10; i++) await declare(`full:g${i}`, 100);
  await declare('prod:shop', 1);
  await put('operate', 'plain', { handler: { node_group: 'plain', type: '*', handler_type: 'h' } });
  await expect(declare('full:more', 1)).rejects.toThrow('namespace full can have 1000 failure handlers');
});

it('ApplyAll changes and reveals nothing in the groups of its owner that the caller lacks', async () => {
  const applyAll = (roles: string, ...groups: string[]): Promise<ResponseOf<'ScheduleService/ApplyAll'>> => {
    const jobs = groups.map((node_group) => ({ node_group, task_id: 'close', cron_expression: '0 0 1 1 *' }));
    return call(roles, 'ScheduleService/ApplyAll', { owner: 'books', revision: 1, jobs });
  };
  await applyAll('submit:books-*', 'books-eu', 'books-us');
  await expect(applyAll('submit:books-eu', 'books-us')).rejects.toMatchObject(refused);
  const deleted = { node_group: 'books-eu', outcome: 'DEFINITION_OUTCOME_DELETED' };
  expect((await applyAll('submit:books-eu')).changes).toMatchObject([deleted]);
  const kept = { node_group: 'books-us', outcome: 'DEFINITION_OUTCOME_UNCHANGED' };
  expect((await applyAll('submit:books-*', 'books-us')).changes).toMatchObject([kept]);
});

it('a name in a namespace needs the role there, and so does a reference to its calendar', async () => {
  await put('operate:prod:*', 'prod:days', closed('2090-01-02'));
  const built = { calendar: { bases: ['prod:days'] } };
  await expect(put('operate:test:*', 'prod:quiet', silence('test:shop'))).rejects.toMatchObject(refused);
  await expect(put('operate:test:*', 'test:built', built)).rejects.toMatchObject(refused);
  await put('operate:prod:shop', 'prod:quiet', silence('prod:shop'));
  await put('operate', 'test:built', built);
  await put('operate:test:*', 'test:built', { calendar: { ...built.calendar, valid_until: '2090-01-01' } });
});

it('the administrator of a namespace sees who has changed its entries, and no others', async () => {
  await put('operate', 'of-stage', silence('stage:shop'));
  await put('operate', 'two-groups', { alert: { on: ['FAILED'], node_groups: ['stage:a', 'stage:b'] } });
  await put('operate', 'mixed', { alert: { on: ['FAILED'], node_groups: ['stage:a', 'other:b'] } });
  await expect(put('operate:stage:*', 'mixed', { alert: { on: ['NO'], node_groups: ['stage:a'] } })).rejects.toThrow(
    'NO',
  );
  await call('operate', 'CatalogService/DeleteCatalogEntry', { kind: 'silence', name: 'of-stage' });
  const { entries } = await call('administer:stage:*', 'AdminService/ListAudit', {});
  expect(entries.map(({ method, target, node_group }) => `${method} ${target} ${node_group}`)).toEqual([
    'DeleteCatalogEntry of-stage stage:shop',
    'PutCatalogEntry two-groups stage:*',
    'PutCatalogEntry of-stage stage:shop',
  ]);
});

it('a namespace lists and deletes the silences of its groups, whatever their names', async () => {
  await put('operate', 'failed-1', silence('live:shop'));
  await put('operate', 'failed-2', silence('other:shop'));
  const where = ['--namespace', 'live', '--target', scene.addresses.gateway, '--access', join(scene.access, 'admin')];
  const listed = async (): Promise<unknown> =>
    JSON.parse((await lts(['silence', 'list', '--output', 'json', ...where])).out);
  expect(await listed()).toMatchObject([{ name: 'failed-1' }]);
  expect((await lts(['silence', 'delete', 'failed-2', ...where])).code).not.toBe(0);
  await lts(['silence', 'delete', 'failed-1', ...where]);
  expect(await listed()).toEqual([]);
});

it('problems of workers and calendars stay in their namespace', async () => {
  await put('operate', 'test:old', { calendar: { valid_until: '2020-01-01' } });
  const options = { trackers: [scene.addresses.tracker], access: join(scene.access, 'worker'), log: silentLogger };
  for (let i = 0; i < 2; i++) {
    const twin = new TaskTracker({
      ...options,
      nodeGroup: 'prod:shop',
      nodeId: 'twin',
      dataDir: false,
      runners: () => '',
    });
    onTestFinished(() => twin.drain());
    await twin.start();
  }
  const kinds = async (roles: string): Promise<string[]> =>
    (await call(roles, 'AlertService/ListProblems', {})).problems
      .map(({ kind }) => kind)
      .filter((kind) => /^(NODE_ID|CALENDAR)_/.test(kind));
  await eventually(async () => (await kinds('read')).length === 2, { everyMs: 200 });
  expect([await kinds('read:test:*'), await kinds('read:prod:*')]).toEqual([['CALENDAR_ENDS'], ['NODE_ID_SHARED']]);
  const warnings = async (roles: string): Promise<string> =>
    JSON.stringify((await call(roles, 'AdminService/GetCluster', {})).warnings);
  expect(await warnings('read:prod:*')).toContain('twin');
  expect(await warnings('read:test:*')).not.toContain('twin');
});
