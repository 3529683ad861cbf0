import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { status } from '@grpc/grpc-js';
import { describe, expect, it } from 'vitest';
import { reasons } from '../../shared/errors/reasons.ts';
import { packageRoot } from '../../shared/package-root.ts';
import { readModules } from './modules.ts';

const page = readFileSync(join(packageRoot, 'docs/reference/errors.md'), 'utf8');
const rows = [...page.matchAll(/^\| `([A-Z_]+)` \| ([A-Z_]+) \| (.+?) \|$/gm)].map(([, reason, code, action]) => ({
  reason,
  code,
  action,
}));

describe('the reasons of errors', () => {
  it('are in docs/reference/errors.md as they are in the code', () => {
    const expected = Object.entries(reasons).map(([reason, { code, action }]) => ({
      reason,
      code: status[code],
      action,
    }));
    expect(rows).toEqual(expected);
  });

  it.each(Object.keys(reasons))('%s is used by some code', (reason) => {
    const givers = readModules().filter(
      ({ path, source }) =>
        path !== 'shared/errors/reasons.ts' &&
        !path.startsWith('test/') &&
        !path.endsWith('.test.ts') &&
        source.includes(`'${reason}'`),
    );
    expect(givers.length).toBeGreaterThan(0);
  });
});
