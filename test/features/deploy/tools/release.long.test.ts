import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { expect, it } from 'vitest';
import { parse } from 'yaml';
import { packageRoot } from '../../../../shared/package-root.ts';
import { version } from '../../../../shared/version.ts';
import { systemPart } from '../../../kit/system-parts.ts';
import { runTool } from './run-tool.ts';
import { testFolder } from './test-folder.ts';

const workflows = join(packageRoot, '.github/workflows');

it.each(readdirSync(workflows))('%s passes actionlint', async (name) => {
  expect(await runTool(systemPart('actionlint'), [join(workflows, name)])).toBe('');
});

it('the release packs the package, the Python library and the chart, and lists their checksums', async () => {
  const { jobs } = parse(readFileSync(join(workflows, 'release.yml'), 'utf8')) as {
    jobs: Record<string, { steps: { name?: string; run?: string }[] }>;
  };
  const steps = Object.values(jobs).flatMap((job) => job.steps);
  const PATH = `${dirname(systemPart('python'))}:${process.env['PATH']}:${dirname(systemPart('helm'))}`;
  const IMAGE = 'example.invalid/team/scheduler';
  // A build would replace the files under the other tests.
  const env = { ...process.env, PATH, IMAGE, RUNNER_TEMP: testFolder(), npm_config_ignore_scripts: 'true' };
  const runStep = (start: string): Promise<string> =>
    runTool('bash', ['-ec', steps.find(({ name }) => name?.startsWith(start))?.run ?? 'false'], { env });
  const cwd = join(env.RUNNER_TEMP, 'release');
  await runStep('Pack');
  writeFileSync(join(cwd, 'server.tar.gz'), 'from another job');
  await runStep('Write the checksums');

  expect((await runTool('sha256sum', ['--check', 'SHA256SUMS'], { cwd })).trim().split('\n')).toEqual([
    'server.tar.gz: OK',
    `light-task-scheduler-${version}.tgz: OK`,
    `lts-${version}.tgz: OK`,
    `light_task_scheduler-${version}-py3-none-any.whl: OK`,
  ]);
  const values = await runTool(systemPart('helm'), ['show', 'values', `lts-${version}.tgz`], { cwd });
  expect(parse(values)).toMatchObject({ image: { repository: IMAGE } });
});
