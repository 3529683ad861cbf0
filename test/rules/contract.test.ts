import { execFileSync } from 'node:child_process';
import { describe, expect, it } from 'vitest';
import { packageRoot } from '../../shared/package-root.ts';
import { fieldsWhere } from '../../shared/job/job-fields.ts';
import { contractPage } from './contract-page.ts';
import { readPage } from './pages.ts';

const [reference = '', internals = ''] = contractPage()[1].split('\n## Internal calls and fields\n');

const buf = (args: string[]): string =>
  execFileSync(process.execPath, ['node_modules/@bufbuild/buf/bin/buf', ...args], {
    cwd: packageRoot,
    encoding: 'utf8',
  });

// test/features/cluster/wrong-node.system.test.ts calls each method, to find those that nobody serves.
describe('the contract', () => {
  it('passes buf lint', () => {
    expect(buf(['lint', 'proto'])).toBe('');
  });

  it('is compatible with the baseline', () => {
    expect(buf(['breaking', 'proto', '--against', 'proto/baseline.binpb'])).toBe('');
  });

  it('marks each field of a job that an application may not set', () => {
    const job = /^### Job\n.*?^###/ms.exec(reference)?.[0];
    const isMarked = (name: string): boolean =>
      new RegExp(`^\\| \`${name}\` .*\\| Output only`, 'm').test(job ?? '') || internals.includes(`\`Job.${name}\``);
    // Runners in other languages set the parent.
    expect(fieldsWhere(({ writer }) => writer !== 'anyone').filter((name) => !isMarked(name))).toEqual(['parent']);
  });

  it('has a reference that leads with the everyday calls, and keeps internals apart', () => {
    expect(/^## .*/m.exec(readPage('docs/reference/contract.md'))?.[0]).toBe('## Everyday calls');
    for (const text of ['RecordAudit` |', '### ReportGatewayRequest', 'from_fail_store` |'])
      expect([text, reference.includes(text), internals.includes(text)]).toEqual([text, false, true]);
  });
});
