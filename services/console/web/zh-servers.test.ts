import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { builtInTypes } from '../../../shared/job/built-in-jobs.ts';
import { packageRoot } from '../../../shared/package-root.ts';
import { enHealth } from './texts/en-health.ts';
import { messagePatterns, runMessage } from './texts/zh-servers.ts';

it('translates only words that the servers and workers still write', () => {
  const source = ['services/job-tracker', 'services/task-tracker', 'shared/job']
    .flatMap((folder) =>
      readdirSync(join(packageRoot, folder), { recursive: true, encoding: 'utf8' })
        .filter((name) => name.endsWith('.ts') && !name.endsWith('.test.ts'))
        .map((name) => readFileSync(join(packageRoot, folder, name), 'utf8')),
    )
    .join();
  // The last word of a phrase may be filled in.
  const phrases = messagePatterns.flatMap(
    ([pattern]) => pattern.source.match(/(?<![\\a-z])[a-z]+(?: [a-z]+)+(?= [a-z(])/g) ?? [],
  );
  expect(phrases.length).toBeGreaterThan(20);
  expect(phrases.filter((phrase) => !source.includes(phrase))).toEqual([]);
});

it('translates the counts of a run, and leaves the error of its part', () => {
  expect(runMessage('1 of 6 shards failed\n2: exit code 3')).toBe('6 个分片中 1 个失败\n2: exit code 3');
  expect(runMessage('2 of 3 steps have ended; held')).toBe('3 个步骤中 2 个已结束；已挂起');
  expect(runMessage('the order was cancelled')).toBe('the order was cancelled');
});

it('has a name for each built-in type', () => {
  expect(Object.keys(enHealth.builtInTypes).toSorted()).toEqual(Object.values(builtInTypes).toSorted());
});
