import { expect, it, vi } from 'vitest';

// The tests of borders once more, with tokens for a whole namespace instead of one group.

vi.resetModules();
vi.stubEnv('TEST_BORDERS_NAMESPACE', 'test');
const { granted, foreign } = await import('./borders/scene.ts');
await import('./borders.system.test.ts');
vi.unstubAllEnvs();
vi.resetModules();

it('has tried tokens of a namespace on a group whose name begins alike', () => {
  expect([granted, foreign]).toEqual(['test:*', 'test2:shop']);
});
