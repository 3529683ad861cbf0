import { spawn } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import type { Finding } from '../../../services/job-tracker/operations/problems/problem.ts';
import { type NoticeReceiverFixture, startNoticeReceiver } from '../../kit/channels/notice-receiver.ts';
import { sampleChannel } from '../../kit/channels/sample-notice.ts';
import { failing, ToldChannel } from '../../kit/channels/told-channel.ts';
import { eventually } from '../../kit/eventually.ts';
import { lastingPort } from '../../kit/ports.ts';
import { systemPart } from '../../kit/system-parts.ts';

/** Starts a real Alertmanager, and returns the function that gives it one alert. */
async function startAlertmanager(url: string): Promise<(problem: Finding, isOver: boolean) => Promise<unknown>> {
  const [folder, address] = [mkdtempSync(join(tmpdir(), 'lts-alertmanager-')), `127.0.0.1:${await lastingPort()}`];
  const route = {
    receiver: 'ops',
    group_by: ['alertname', 'cluster', 'node_group'],
    group_wait: '0s',
    group_interval: '200ms',
  };
  writeFileSync(
    join(folder, 'config'),
    JSON.stringify({ route, receivers: [{ name: 'ops', webhook_configs: [{ url }] }] }),
  );
  const flags = [
    '--config.file=config',
    '--storage.path=data',
    `--web.listen-address=${address}`,
    '--cluster.listen-address=',
  ];
  const child = spawn(systemPart('alertmanager'), flags, { cwd: folder, env: {}, stdio: 'ignore' });
  onTestFinished(() => {
    child.kill('SIGKILL');
    rmSync(folder, { recursive: true, force: true });
  });
  const startsAt = new Date(Date.now() - 60_000);
  return ({ kind, node_group, subject }, isOver) => {
    const labels = { alertname: kind, cluster: 'default', kind, node_group, subject, severity: 'warning' };
    const body = JSON.stringify([{ labels, startsAt, endsAt: new Date(Date.now() + (isOver ? -1 : 3_600_000)) }]);
    const init = { method: 'POST', headers: { 'content-type': 'application/json' }, body };
    return eventually(() =>
      fetch(`http://${address}/api/v2/alerts`, init).then(
        ({ ok }) => ok,
        () => false,
      ),
    );
  };
}

function bodiesOf({ accepted }: NoticeReceiverFixture): object[] {
  return accepted.map(({ json: { alerts, commonAnnotations: _texts, externalURL: _url, ...body } }) => ({
    ...body,
    alerts: Object.fromEntries(
      (alerts as Record<string, string>[]).map(({ fingerprint, status, labels }) => [fingerprint, { status, labels }]),
    ),
  }));
}

it('the format alertmanager sends the keys, states and members that Alertmanager does', async () => {
  const [ours, theirs] = [await startNoticeReceiver('webhook'), await startNoticeReceiver('webhook')];
  onTestFinished(async () => {
    await Promise.all([ours.stop(), theirs.stop()]);
  });
  const post = await startAlertmanager(theirs.url);
  const channel = new ToldChannel(sampleChannel('alertmanager', ours.url));
  const [a, b, c] = [failing('a'), failing('b'), failing('夜间')];
  const [elsewhere, ofCluster] = [failing('a', { node_group: 'mail' }), { kind: 'DISK_FILLS' } as const];
  const open = new Set<Finding>();
  // Each step opens or ends its problem.
  for (const [step, problem] of [a, b, elsewhere, a, ofCluster, c, a, b, elsewhere, c, ofCluster, a].entries()) {
    if (!open.delete(problem)) open.add(problem);
    await post(problem, !open.has(problem));
    await eventually(() => theirs.accepted.length > step);
    await channel.play(15, ...open);
  }
  expect(bodiesOf(ours)).toEqual(bodiesOf(theirs));
});
