// Needs Linux: it reads /proc.
import { availableParallelism } from 'node:os';
import { expect, it } from 'vitest';
import { noSecrets } from '../../../shared/secrets/secrets-file.ts';
import { systemClock } from '../../../shared/time/clock.ts';
import { shells } from '../../../test/kit/run-script.ts';
import { contextOf } from '../../../test/kit/runner-context.ts';
import { systemPart } from '../../../test/kit/system-parts.ts';
import { coreLimit, coresIn } from './core-limit.ts';
import { scriptRunner } from './script-runner.ts';

// A child of the script reads its own mask.
const showCores = `grep Cpus_allowed_list ${systemPart('proc')}/self/status | cut -f2`;

async function coresOf(resources: Record<string, string>, enforceCpu = true, exit = 0): Promise<number[]> {
  const context = contextOf({
    script: { program: 'sh', text: `${showCores}; exit ${exit}` },
    placement: { resources },
  });
  return coresIn(String(await scriptRunner(shells, systemClock, noSecrets, { enforceCpu })(context)));
}

it('holds a script to its booked cores, rounded up, and leaves other scripts free', async () => {
  const all = await coresOf({ cpu: '1' }, false);
  expect(all.length).toBeGreaterThanOrEqual(availableParallelism());
  expect([await coresOf({}), await coresOf({ cpu: '0' })]).toEqual([all, all]);
  expect(await coresOf({ cpu: '0.2' })).toHaveLength(1);
  expect(await coresOf({ cpu: '1' })).toHaveLength(1);
  expect(await coresOf({ cpu: '1.001' })).toHaveLength(Math.min(2, all.length));
  expect((await coresOf({ cpu: '100000' })).length).toBeGreaterThanOrEqual(availableParallelism());
});

it('gives concurrent scripts different cores while there are enough, and takes them back', async () => {
  const count = Math.min(4, (await coresOf({ cpu: '100000' })).length);
  const first = await coresOf({ cpu: '1' });
  await expect(coresOf({ cpu: '1' }, true, 1)).rejects.toThrow('exit code 1');
  // All have their cores before the first one starts.
  const given = (await Promise.all(Array.from({ length: count + 1 }, () => coresOf({ cpu: '1' })))).flat();
  expect([given.length, new Set(given.slice(0, count)).size, given[0]]).toEqual([count + 1, count, first[0]]);
});

it('refuses to start without taskset', () => {
  expect(() => coreLimit('/none')).toThrow('needs the program taskset');
});

it('reads the lists of the kernel', () => {
  expect([coresIn('\t0-2,8,10-11\n'), coresIn('\n')]).toEqual([[0, 1, 2, 8, 10, 11], []]);
});
