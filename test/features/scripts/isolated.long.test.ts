// System parts: bwrap.
/** The recipe of the manual for an isolated script. */
import { execFileSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { packageRoot } from '../../../shared/package-root.ts';
import { eventually } from '../../kit/eventually.ts';
import { ServiceProcess } from '../../kit/service-process.ts';
import { stateOf, Suite } from '../../harness/one-process/suite.ts';

it('a script sees neither the files nor the network of its host, and a cancel stops all its processes', async () => {
  const [folder, suite] = [mkdtempSync(join(tmpdir(), 'lts-isolated-')), new Suite()];
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const program = join(folder, 'isolated');
  const guide = readFileSync(join(packageRoot, 'docs/guides/scripts.md'), 'utf8');
  writeFileSync(program, /#!\/bin\/sh\nexec bwrap[^`]+/.exec(guide)?.[0] ?? '', { mode: 0o755 });
  await suite.start('sqlite');
  onTestFinished(() => suite.stop());
  const agent = new ServiceProcess([
    'agent',
    '--group',
    'ops',
    '--trackers',
    suite.trackerAddress,
    '--allow-programs',
    program,
    '--data-dir',
    folder,
  ]);
  onTestFinished(async () => {
    await agent.stop();
  });

  const text = `read name; touch /tmp/own; test -e ${program} || echo "$name" $(ls /tmp) $(grep -c ' lo:' /proc/net/dev) $(wc -l < /proc/net/tcp)`;
  expect((await suite.run('looks', { node_group: 'ops', payload: 'ada\n', script: { program, text } })).message).toBe(
    'ada own 1 1',
  );

  const sleep = `sleep 600.${process.pid}`;
  const sleepers = (): number =>
    execFileSync('ps', ['-eo', 'args'], { encoding: 'utf8' }).split(`\n${sleep}`).length - 1;
  const id = await suite.submit('stays', {
    node_group: 'ops',
    script: { program, text: `trap '' TERM; setsid env -i ${sleep} & ${sleep}` },
  });
  await eventually(() => sleepers() === 2);
  await suite.client.cancel({ instance_id: id });
  expect(stateOf(await suite.ended(id))).toBe('CANCELLED');
  await eventually(() => sleepers() === 0);
});
