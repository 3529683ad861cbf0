// System parts: javac.
// Needs Linux: the agent limits cores and memory.
import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { delimiter, dirname, join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { packageRoot } from '../../../shared/package-root.ts';
import { Suite } from '../../harness/one-process/suite.ts';
import { ServiceProcess } from '../../kit/service-process.ts';
import { systemPart } from '../../kit/system-parts.ts';

const guide = readFileSync(join(packageRoot, 'docs/guides/coming-from.md'), 'utf8');
const source = /```java Report.java\n(.*?)```/s.exec(guide)?.[1] ?? '';
const commands = /```sh\n(javac Report.*?)```/s.exec(guide)?.[1] ?? '';

it('the Java job of the guide runs from its archive, on one core and within its memory', async () => {
  const suite = new Suite();
  await suite.start('sqlite');
  onTestFinished(() => suite.stop());
  const files = createServer((_, response) => response.end(readFileSync(join(suite.folder, 'report.tar.gz'))));
  await once(files.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void files.close());
  const host = `127.0.0.1:${(files.address() as AddressInfo).port}`;
  const local = commands.replace('https:', 'http:').replaceAll('files.example.com', host);
  const [build = '', agent = '', submit = ''] = local.split('npx lts ');
  const env = { PATH: [dirname(systemPart('javac')), process.env['PATH']].join(delimiter) };
  const shell = (line: string): string =>
    execFileSync('sh', ['-c', line], { cwd: suite.folder, env, encoding: 'utf8' });
  const wordsOf = (line: string): string[] => shell(`printf '%s\\n' ${line}`).trim().split('\n');

  writeFileSync(join(suite.folder, 'Report.java'), source);
  shell(build);
  const places = ['--trackers', suite.trackerAddress, '--data-dir', join(suite.folder, 'agent')];
  const worker = new ServiceProcess([...wordsOf(agent), ...places], env);
  onTestFinished(() => worker.kill());
  const result = /The result is `(.*?)`/.exec(guide)?.[1];
  expect(result).toMatch(/cores: 1$/);
  expect(await suite.lts(...wordsOf(submit))).toContain(result);

  // This release keeps its rows until it is stopped.
  const keep = 'while (rows.length > 0) java.util.concurrent.locks.LockSupport.park();';
  writeFileSync(join(suite.folder, 'Report.java'), source.replace('System.out', `${keep} System.out`));
  shell(build);
  const overLimit = submit.replace('-Xmx128m', '-Xmx1g').replace('--arg 16', '--arg 400');
  expect(await suite.lts(...wordsOf(overLimit))).toContain('out of memory: the script has booked memory=256MiB');
});
