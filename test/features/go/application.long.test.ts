import { execFile } from 'node:child_process';
import { cpSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { promisify } from 'node:util';
import { afterAll, expect, it } from 'vitest';
import { goFolder } from '../../kit/go.js';
import { systemPart } from '../../kit/system-parts.js';
import { exampleOf, Program } from '../../harness/libraries/programs.js';
import { rollOut } from '../../harness/libraries/rollout.js';

const folder = mkdtempSync(join(tmpdir(), 'lts-go-service-'));
afterAll(() => rmSync(folder, { recursive: true, force: true, maxRetries: 5 }));

it('the Go service of the guide bills each order once, through a deployment and a killed tracker', async () => {
  const cwd = join(folder, 'shop');
  cpSync(goFolder, join(folder, 'lts/clients/go'), { recursive: true });
  mkdirSync(cwd);
  writeFileSync(join(cwd, 'main.go'), exampleOf('main.go', ''));
  const env = { ...process.env, PATH: `${dirname(systemPart('go'))}:${process.env['PATH']}` };
  const script = `go mod init shop\n${exampleOf('install.sh', '')}go vet -race\ngo build -race`;
  await promisify(execFile)('/bin/sh', ['-ec', script], { cwd, env });
  const effects = await rollOut(
    folder,
    ({ grpc, database, listen, revision }) =>
      new Program(join(cwd, 'shop'), [], {
        LTS_GATEWAY: grpc,
        DATABASE_URL: `${database}?pool_max_conns=10`,
        LISTEN: listen,
        REVISION: revision,
        GORACE: 'halt_on_error=1',
      }),
  );
  expect(effects).toEqual({ tries: 40, exact: 40 });
});
