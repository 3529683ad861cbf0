import protobuf from 'protobufjs';
import { describe, expect, it } from 'vitest';
import { rpcs } from '../access/rpc-table.ts';
import { methodNamed, typesOf } from '../grpc/contract.ts';
import type { UnaryName } from '../grpc/methods.ts';
import { callInNamespace } from './calls.ts';
import { inNamespace, withoutNamespace } from './names.ts';

/** The request that a call in the namespace test sends. */
async function sent(name: UnaryName, request: object): Promise<unknown> {
  let seen: unknown;
  await callInNamespace('test', name, request, (full) => {
    seen = full;
    return Promise.resolve({} as never);
  });
  return seen;
}

/** A message for each text field with "group" in its name, at any depth, with that group in it. */
function messagesWith(group: string, type: protobuf.Type, depth = 0): object[] {
  return type.fieldsArray.flatMap(({ name, repeated, resolvedType, type: scalar }) => {
    const isNested = resolvedType instanceof protobuf.Type && depth < 7;
    const isGroup = scalar === 'string' && name.includes('group');
    const values = isNested ? messagesWith(group, resolvedType, depth + 1) : isGroup ? [group] : [];
    return values.map((value) => ({ [name]: repeated ? [value] : value }));
  });
}

describe('a call in a namespace', () => {
  it('has the prefix in every field of the contract that names a group', async () => {
    let count = 0;
    // Only gateways record audit entries.
    for (const { name } of rpcs.filter(
      (rpc) => !methodNamed(rpc.name).responseStream && rpc.method !== 'RecordAudit',
    )) {
      const { request: type } = typesOf(name);
      const base = name === 'CatalogService/PutCatalogEntry' ? { name: 'test:a' } : {};
      const wanted = messagesWith('test:shop', type);
      for (const [at, request] of messagesWith('shop', type).entries()) {
        expect([name, await sent(name as UnaryName, { ...base, ...request })]).toMatchObject([name, wanted[at]]);
        count++;
      }
    }
    expect(count).toBeGreaterThan(50);
  });

  it('asks for the groups of the namespace where it names none or all', async () => {
    for (const request of [{}, { node_group: '' }, { node_groups: [] }, { node_groups: ['*'] }])
      expect(await sent('ScheduleService/ListSchedules', request)).toMatchObject({ node_groups: ['test:*'] });
    expect(await sent('AdminService/ListFeedback', {})).toEqual({ submit_node_groups: ['test:*'] });
  });

  it('drops the entries of other namespaces, and keeps those of no group', async () => {
    const nodes = ['', 'test:a', 'test2:a', 'test', 'a'].map((group) => ({ node_group: group }));
    const answer = await callInNamespace('test', 'AdminService/ListNodes', {}, () =>
      Promise.resolve({ nodes } as never),
    );
    expect(answer.nodes).toEqual([{ node_group: '' }, { node_group: 'test:a' }]);
  });

  it('keeps rules and silences apart by their names, and shares calendars and channels', async () => {
    expect(
      await sent('CatalogService/PutCatalogEntry', { name: 'all', value: { alert: { on: ['FAILED'] } } }),
    ).toMatchObject({
      name: 'test:all',
      value: { alert: { on: ['FAILED'], node_groups: ['test:*'] } },
    });
    expect(await sent('CatalogService/ListCatalog', { kind: 'silence' })).toEqual({ kind: 'silence', prefix: 'test:' });
    for (const kind of ['calendar', 'channel'])
      expect(await sent('CatalogService/GetCatalogEntry', { kind, name: 'a' })).toEqual({ kind, name: 'a' });
  });

  it('counts the prefix among the 64 characters of a group', async () => {
    const ask = (length: number): Promise<unknown> =>
      sent('AdminService/ListQueues', { node_group: 'g'.repeat(length) });
    await expect(ask(59)).resolves.toEqual({ node_group: `test:${'g'.repeat(59)}` });
    await expect(ask(60)).rejects.toThrow('at most 64 characters, with its namespace');
  });
});

it.each([
  ['test:shop', 'shop'],
  ['test:prod:shop', 'prod:shop'],
  ['test:*', '*'],
  ['test:test:shop', 'test:test:shop'],
  ['test:', 'test:'],
])('shortens %s to %s, and back', (full, short) => {
  expect([withoutNamespace('test', full), inNamespace('test', short)]).toEqual([short, full]);
  expect(withoutNamespace('', full)).toBe(full);
});
