import { spawn } from 'node:child_process';
import { type AddressInfo, createServer } from 'node:net';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { packageRoot } from '../../../shared/package-root.ts';
import { eventually } from '../../../test/kit/eventually.ts';

it.each(['gateway', 'trackers'])(
  'a program with onResult keeps running and reconnects while its %s cannot be reached',
  async (way) => {
    let tries = 0;
    const nobody = createServer((socket) => {
      tries++;
      socket.destroy();
    });
    await new Promise<void>((resolve) => nobody.listen(0, '127.0.0.1', resolve));
    onTestFinished(() => void nobody.close());
    const address = `127.0.0.1:${(nobody.address() as AddressInfo).port}`;
    const library = join(packageRoot, 'dist/services/job-client/index.js');
    const where = way === 'gateway' ? `gateway: '${address}'` : `trackers: ['${address}']`;
    const program = `import { JobClient } from '${library}'; new JobClient({ ${where}, nodeGroup: 'g' }).onResult(() => undefined);`;
    const child = spawn(process.execPath, ['--input-type=module', '-e', program], { stdio: 'ignore' });
    onTestFinished(() => void child.kill('SIGKILL'));
    await eventually(() => tries >= 3 || child.exitCode !== null);
    expect({ exitCode: child.exitCode, hasTried: tries >= 3 }).toEqual({ exitCode: null, hasTried: true });
  },
  40_000,
);
