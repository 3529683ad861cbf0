import { type ChildProcess, execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { cpSync, existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, describe, expect, it, onTestFinished } from 'vitest';
import { packageRoot } from '../../../shared/package-root.ts';
import { eventually } from '../../kit/eventually.ts';
import { lastingPort } from '../../kit/ports.ts';
import { forms, npmEnv, outsideProject, runMainJob } from '../../harness/deploy/outside-project.ts';

describe('npm install', () => {
  const sources = outsideProject();

  const run = (cwd: string, command: string, ...args: string[]): string =>
    execFileSync(command, args, { cwd, env: npmEnv, encoding: 'utf8' });

  afterAll(() => sources.remove());

  /** Installs the package from this address in an empty project. */
  function install(address: string, ...others: string[]): ReturnType<typeof outsideProject> {
    const project = outsideProject();
    onTestFinished(() => project.remove());
    project.write({ 'package.json': '{}' });
    run(project.folder, 'npm', 'install', '--no-audit', '--no-fund', address, ...others);
    return project;
  }

  it('of a tarball brings the example application, which compiles, passes its tests and survives a kill', async () => {
    const tarball = run(packageRoot, 'npm', 'pack', '--silent', '--pack-destination', sources.folder).trim();
    const others = ['better-sqlite3', 'zod', 'typescript', '@types/node', '@types/better-sqlite3'];
    const project = install(join(sources.folder, tarball), ...others);
    const { folder } = project;
    cpSync(join(folder, 'node_modules/light-task-scheduler/docs/example'), folder, { recursive: true });
    project.write({ 'package.json': '{ "type": "module" }' });
    const read = (name: string): string =>
      existsSync(join(folder, name)) ? readFileSync(join(folder, name), 'utf8') : '';
    expect((read('shop.ts') + read('main.ts')).trimEnd().split('\n').length).toBeLessThanOrEqual(80);
    run(folder, 'node_modules/.bin/tsc');
    expect(run(folder, process.execPath, '--test-reporter=tap', 'dist/shop.test.js')).toContain('# pass 5');

    const port = await lastingPort();
    const start = (): ChildProcess => {
      const app = spawn(process.execPath, ['dist/main.js'], {
        cwd: folder,
        env: { PORT: String(port) },
        stdio: 'inherit',
      });
      onTestFinished(() => void app.kill('SIGKILL'));
      return app;
    };
    const post = (path: string, value: unknown): Promise<unknown> =>
      eventually(() =>
        fetch(`http://127.0.0.1:${port}${path}`, { method: 'POST', body: JSON.stringify(value) }).then(
          ({ ok }) => ok,
          () => false,
        ),
      );
    const first = start();
    await post('/orders', { id: 7, customer: 'ada@example.com', cents: 250_000 });
    first.kill('SIGKILL');
    await once(first, 'exit');
    const second = start();
    await eventually(() => read('mails.txt') !== '');
    expect(read('invoice-7.pdf')).toBe('');
    await post('/approve', 7);
    await eventually(() => read('invoice-7.pdf') === 'Order 7: 2500.00');
    second.kill('SIGTERM');
    expect(await once(second, 'exit')).toEqual([0, null]);
  });

  it('of a tarball gives a package for ECMAScript modules, CommonJS and TypeScript', async () => {
    const tarball = run(packageRoot, 'npm', 'pack', '--silent', '--pack-destination', sources.folder).trim();
    const project = install(join(sources.folder, tarball), 'typescript@5');
    for (const form of ['esm', 'commonjs'] as const) {
      project.write(forms[form]);
      expect([form, await runMainJob(project.folder, 'runners.js', 'client.js')]).toEqual([form, 'hi Ada']);
    }
    project.write(forms.typescript);
    for (const [type, ...options] of [
      ['commonjs', '--module', 'node16'],
      ['commonjs', '--module', 'nodenext'],
      ['module', '--module', 'nodenext'],
      ['module', '--module', 'esnext', '--moduleResolution', 'bundler', '--target', 'es2022'],
    ] as const) {
      project.write({ 'package.json': JSON.stringify({ type }) });
      run(project.folder, 'node_modules/.bin/tsc', '--strict', ...options, 'app.ts');
      expect([options, await runMainJob(project.folder, 'app.js', 'app.js')]).toEqual([options, 'hi Ada']);
    }
  });
});
