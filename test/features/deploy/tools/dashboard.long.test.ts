import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { packageRoot } from '../../../../shared/package-root.ts';
import { deployText } from '../../../harness/deploy/deploy-files.ts';
import { runTool } from './run-tool.ts';
import { testFolder } from './test-folder.ts';

it('the dashboard fits the schema of the Grafana that Compose starts', async () => {
  const cwd = testFolder();
  const release = /grafana\/grafana:(\S+)/.exec(deployText('compose.metrics.yaml'))?.[1];
  writeFileSync(join(cwd, 'package.json'), '{}');
  await runTool('npm', ['install', '--no-audit', '--no-fund', '--ignore-scripts', `@grafana/schema@${release}`], {
    cwd,
  });
  const compile = (json: string): Promise<string> => {
    const lines = [
      "import type { Dashboard } from '@grafana/schema';",
      // JSON has the texts of enums. Plugins add fields of their own, which a value that is no literal may have.
      'type Json<T> = T extends string ? `${T}` : T extends object ? { readonly [K in keyof T]: Json<T[K]> } : T;',
      `const given = ${json} as const;`,
      'export const dashboard: Json<Dashboard> = given;',
    ];
    writeFileSync(join(cwd, 'check.ts'), lines.join('\n'));
    const compiler = join(packageRoot, 'node_modules/typescript/bin/tsc');
    return runTool(process.execPath, [compiler, '--strict', '--noEmit', '--skipLibCheck', 'check.ts'], { cwd });
  };
  const dashboard = deployText('metrics/dashboard.json').trim();
  expect(await compile(dashboard)).toBe('');
  await expect(compile(dashboard.replace('"overrides"', '"other"'))).rejects.toThrow('overrides');
});
