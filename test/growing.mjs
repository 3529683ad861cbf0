/** Tests that `npm run test:long` also runs in their larger size: see kit/sized.ts. */
export const growing = [
  'cluster/access',
  'cluster/cancel-many',
  'cluster/workflows',
  'conformance/queue-store',
  'conformance/queue-store-postgres',
  'interop/docs',
  'interop/malformed/requests',
  'interop/python',
  'kinds/parts',
  'kinds/promises',
  'kinds/workflows',
  'schedules/results.built',
  'simulation/crash-points',
  'simulation/replay',
  'upgrade/features',
  'upgrade/stores',
];
