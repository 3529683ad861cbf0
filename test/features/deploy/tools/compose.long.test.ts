import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { eventually } from '../../../kit/eventually.ts';
import { lts } from '../../../kit/lts.ts';
import { systemPart } from '../../../kit/system-parts.ts';
import { ComposeHost } from '../../../harness/deploy/compose-host.ts';
import { composeFiles } from '../../../harness/deploy/deploy-files.ts';
import { startOutsideWorker, submitByGrpcurl } from './outside.ts';
import { runTool } from './run-tool.ts';
import { testFolder } from './test-folder.ts';

const combinations = composeFiles.flatMap((file) =>
  [[], ['access'], ['metrics'], ['access', 'metrics']].map((overlays: string[]) => ({ file, overlays })),
);

describe.each(combinations)('$file with $overlays', ({ file, overlays }) => {
  it('is accepted by Compose', async () => {
    const files = [file, ...overlays.map((name) => `compose.${name}.yaml`)].flatMap((name) => ['-f', `deploy/${name}`]);
    const env = { ...process.env, POSTGRES_PASSWORD: 'a', GRAFANA_PASSWORD: 'b' };
    expect(await runTool(systemPart('compose'), [...files, 'config'], { env })).toContain('job-client');
  });

  it('serves the command, grpcurl and a worker on the host, as processes', async () => {
    const access = overlays.includes('access') ? join(testFolder(), 'access') : undefined;
    if (access) await lts(['access', 'init', '--dir', access]);
    const host = await ComposeHost.start({ file, metrics: overlays.includes('metrics'), ...(access && { access }) });
    onTestFinished(() => host.stop());
    await host.upAll();
    const submit = [
      'job',
      'submit',
      '--task-id',
      'hello',
      '--group',
      'demo',
      '--type',
      'echo',
      '--target',
      host.gateway,
    ];
    expect(await host.exec('job-client', [...submit, '--wait'])).toMatchObject({ code: 0 });
    if (access) expect(await lts([...submit, '--timeout', '5s'])).toMatchObject({ code: 5 });
    const ran = await startOutsideWorker(host.gateway, access);
    await submitByGrpcurl(host.gateway, access, 'from-host');
    await eventually(() => ran.includes('from-host'));
    for (const name of host.names.toReversed()) expect([name, await host.down(name)]).toEqual([name, 0]);
  });
});
