import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { JobClient } from '../../../services/job-client/index.ts';
import { TaskTracker } from '../../../services/task-tracker/index.ts';
import { type Logger, silentLogger } from '../../../shared/log/logger.ts';
import { packageRoot } from '../../../shared/package-root.ts';
import { systemClock } from '../../../shared/time/clock.ts';
import { startTracker } from '../../harness/protocol/tracker-and-gateway.ts';
import { eventually } from '../../kit/eventually.ts';
import { startHaproxy } from '../../kit/haproxy.ts';
import { serveNginx } from '../../kit/nginx.ts';
import { lastingPort } from '../../kit/ports.ts';
import { ServiceProcess } from '../../kit/service-process.ts';

const page = readFileSync(join(packageRoot, 'docs/operations/deploy.md'), 'utf8');
const start = { nginx: serveNginx, haproxy: startHaproxy };
/** Longer than the silence after which each proxy ends a stream by default. */
const silentMs = 75_000;

describe.each(['nginx', 'haproxy'] as const)('behind %s as docs/operations/deploy.md sets it up', (kind) => {
  it('streams stay open, however much a worker sends and however long both sides are silent', async () => {
    const dir = mkdtempSync(join(tmpdir(), 'lts-proxies-'));
    onTestFinished(() => rmSync(dir, { recursive: true, force: true }));
    const [gatewayPort, trackerPort] = [await lastingPort(), await lastingPort()];
    const [forApplications, forWorkers] = [`127.0.0.1:${gatewayPort}`, `127.0.0.1:${trackerPort}`];
    const tracker = await startTracker(['--advertise', forWorkers]);
    onTestFinished(() => tracker.stop());
    const gateway = new ServiceProcess([
      'job-client',
      ...['--listen', '127.0.0.1:0', '--trackers', forWorkers, '--data-dir', dir],
    ]);
    onTestFinished(async () => {
      await gateway.stop();
    });

    const documented = new RegExp(`^\`\`\`${kind}\\n([\\s\\S]*?)^\`\`\``, 'm').exec(page)?.[1] ?? '';
    const here = documented
      .replace(/(listen |bind :)7400/, `$1${gatewayPort}`)
      .replace(/(listen |bind :)7401/, `$1${trackerPort}`)
      .replaceAll('bind :', 'bind 127.0.0.1:')
      .replaceAll(/listen (\d)/g, 'listen 127.0.0.1:$1')
      .replace('10.0.0.10:7400', await gateway.address())
      .replace('10.0.0.11:7401', tracker.address);
    const proxy = await start[kind](here, forWorkers);
    onTestFinished(() => proxy.stop());

    const lost: unknown[] = [];
    const log: Logger = { ...silentLogger, warn: (event, fields) => void lost.push([event, fields]) };
    const runners = { report: () => 'x'.repeat(60_000) };
    const worker = new TaskTracker({ trackers: [forWorkers], nodeGroup: 'g', runners, log });
    await worker.start();
    onTestFinished(() => worker.drain());
    const client = new JobClient({ gateway: forApplications, nodeGroup: 'shop', log });
    onTestFinished(() => client.close());
    const results = new Set<string>();
    client.onResult(({ task_id: task }) => void results.add(task));
    const submit = (task: string): Promise<unknown> =>
      client.submit({ task_id: task, node_group: 'g', type: 'report', need_feedback: true });

    // 3 MB in one call, as nginx counts it.
    await Promise.all(Array.from({ length: 50 }, (_, at) => submit(`many-${at}`)));
    await eventually(() => results.size === 50);
    const before = gateway.logged('stream.lost').length;
    await systemClock.sleep(silentMs);
    await submit('late');
    await eventually(() => results.has('late'));

    expect(lost).toEqual([]);
    expect(tracker.tracker.logged('worker.online')).toHaveLength(1);
    expect(tracker.tracker.logged('worker.offline')).toEqual([]);
    // Ignores lines from before the start of the proxy, which the gateway could not reach then.
    expect(gateway.logged('stream.lost').slice(before)).toEqual([]);
  });
});
