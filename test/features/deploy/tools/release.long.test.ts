import { readdirSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { expect, it } from 'vitest';
import { parse } from 'yaml';
import { packageRoot } from '../../../../shared/package-root.js';
import { version } from '../../../../shared/version.js';
import { systemPart } from '../../../kit/system-parts.js';
import { runTool } from './run-tool.js';
import { testFolder } from './test-folder.js';

const workflows = join(packageRoot, '.github/workflows');

it.each(readdirSync(workflows))('%s passes actionlint', async (name) => {
  expect(await runTool(systemPart('actionlint'), [join(workflows, name)])).toBe('');
});

it('the release packs the package and the chart', async () => {
  const { jobs } = parse(readFileSync(join(workflows, 'release.yml'), 'utf8')) as {
    jobs: { build: { steps: { name?: string; run?: string }[] } };
  };
  const script = jobs.build.steps.find(({ name }) => name?.startsWith('Pack'))?.run ?? '';
  const PATH = `${process.env['PATH']}:${dirname(systemPart('helm'))}`;
  // A build would replace the files under the other tests.
  const env = { ...process.env, PATH, RUNNER_TEMP: testFolder(), npm_config_ignore_scripts: 'true' };
  await runTool('bash', ['-ec', script], { env });
  expect(readdirSync(join(env.RUNNER_TEMP, 'release'))).toEqual([
    `light-task-scheduler-${version}.tgz`,
    `lts-${version}.tgz`,
  ]);
});
