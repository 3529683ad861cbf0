// System parts: python.
import { existsSync, mkdirSync, readdirSync, readFileSync, symlinkSync } from 'node:fs';
import { basename, join } from 'node:path';
import { expect, it } from 'vitest';
import { version } from '../../../shared/version.ts';
import { copyOfNode, expectWorkingServer, packServer } from './packed-server.ts';
import { runTool } from './tools/run-tool.ts';
import { testFolder } from './tools/test-folder.ts';

it('the archive runs a job outside the checkout, without Node.js on the PATH', async () => {
  const { archive } = await packServer(copyOfNode());
  const name = `lts-server-${version}-${process.platform}-${process.arch}`;
  expect(basename(archive)).toBe(`${name}.tar.gz`);
  const home = join(testFolder(), 'Zoë’s tools');
  mkdirSync(join(home, 'bin'), { recursive: true });
  await runTool('tar', ['-xzf', archive], { cwd: home });
  symlinkSync(`../${name}/bin/lts`, join(home, 'bin/lts'));

  await expectWorkingServer(join(home, 'bin/lts'));
  expect(readFileSync(join(home, name, 'LICENSE-NODE'), 'utf8')).toContain(`/node/blob/${process.version}/LICENSE`);
  expect(existsSync(join(home, name, 'lib/system/libatomic.so.1'))).toBe(true);
  expect(readdirSync(join(home, name, 'lib/package/node_modules'))).not.toContain('vitest');
  expect(readdirSync(join(home, name, 'lib/package/node_modules/better-sqlite3/prebuilds'))).toEqual([
    `${process.platform}-${process.arch}.node`,
  ]);
});
