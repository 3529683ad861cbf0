import type { ServiceDefinition } from '@grpc/grpc-js';
import { expect, it } from 'vitest';
import { contract, typesOf } from '../grpc/contract.ts';
import { pathOf } from '../grpc/methods.ts';
import { rpcAt, rpcs } from './rpc-table.ts';

it('has a row for each method of the contract, and for nothing else', () => {
  const services = Object.values(contract as unknown as Record<string, { service: ServiceDefinition }>);
  const methods = services.flatMap(({ service }) => Object.values(service).map(({ path }) => path));
  expect(rpcs.map(({ name }) => pathOf(name)).toSorted()).toEqual(methods.toSorted());
  expect(rpcAt('/lts.v1.JobService/SubmitJob')?.roles).toEqual(['submit']);
  for (const path of ['/lts.v1.JobService/toString', '/lts.v1.toString/SubmitJob', '/other.JobService/SubmitJob', ''])
    expect(rpcAt(path)).toBeUndefined();
});

it('has each field of a request that looks like a group or a flag of a dry run in its row', () => {
  const forgotten = rpcs.flatMap(({ name, scope, dryRun }) => {
    const named = [dryRun, ...(typeof scope === 'string' ? [] : [scope.group, scope.groups])];
    const fields = typesOf(name).request.fieldsArray.map((field) => field.name);
    const needsColumn = (field: string): boolean =>
      field === 'dry_run' || (scope !== 'cluster' && /groups?$/.test(field));
    return fields.filter((field) => needsColumn(field) && !named.includes(field)).map((field) => `${name} ${field}`);
  });
  // The handlers of these two check the groups.
  expect(forgotten).toEqual(['FeedbackService/WatchResults submit_node_group', 'AdminService/ReportRelay node_groups']);
});

it('names a field for several groups wherever a response has sums, which the guard cannot filter', () => {
  const unlimited = rpcs.filter(({ scope }) => typeof scope !== 'string' && scope.list === 'sums' && !scope.groups);
  expect(unlimited).toEqual([]);
});
