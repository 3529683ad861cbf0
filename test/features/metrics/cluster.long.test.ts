import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { createServer } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { parse } from 'yaml';
import { JobClient, outboxSchema } from '../../../services/job-client/index.ts';
import { joinMetrics, TaskTracker } from '../../../services/task-tracker/index.ts';
import { families } from '../../../shared/metrics/families.ts';
import { packageRoot } from '../../../shared/package-root.ts';
import { ComposeHost } from '../../harness/deploy/compose-host.ts';
import { deployText } from '../../harness/deploy/deploy-files.ts';
import { openDatabase } from '../../kit/outbox-database.ts';
import { lastingPort } from '../../kit/ports.ts';
import { ServiceProcess } from '../../kit/service-process.ts';
import { Prometheus, promtool } from '../../harness/deploy/prometheus.ts';
import { dashboardQueries, scalingQueries } from './shipped-queries.ts';

const oddTypes = ['say "hi"', 'two\nlines', 'C:\\new\\', '发票 🧾', 'a",b="c"} 1\n# TYPE up counter'];
const groups = ['mail', 'print', 'scan', 'copy'];
const trackers = ['job-tracker-1', 'job-tracker-2'];
/** Number of ready jobs in the group without a worker. */
const backlog = 7;

it('promtool accepts the configuration, and the rules pass their cases', () => {
  const config = join(packageRoot, 'deploy/metrics/prometheus.yaml');
  expect(promtool(['check', 'config', config])).toEqual({ code: 0, output: expect.stringContaining('3 rules found') });
  const cases = join(packageRoot, 'test/features/metrics/rules-cases.yaml');
  expect(promtool(['test', 'rules', cases])).toEqual({ code: 0, output: expect.stringContaining('SUCCESS') });
});

describe('a real Prometheus scrapes the cluster of compose.metrics.yaml, and an application with both libraries', () => {
  const folder = mkdtempSync(join(tmpdir(), 'lts-metrics-'));
  const application = createServer((_request, response) =>
    response.end(joinMetrics(client.metrics(), ...workers.map((worker) => worker.metrics()))),
  );
  let host: ComposeHost;
  let prometheus: Prometheus;
  let client: JobClient;
  let workers: TaskTracker[] = [];
  let standalone: ServiceProcess | undefined;
  let addresses: { application: string; standalone: string };

  beforeAll(async () => {
    host = await ComposeHost.start({ metrics: true });
    await host.upAll();
    client = new JobClient({ gateway: host.gateway });
    const runners = Object.fromEntries(oddTypes.map((type) => [type, () => 'done']));
    const owners = trackers.map((name) => host.translate(`${name}:7401`));
    workers = groups.map((nodeGroup) => new TaskTracker({ trackers: owners, nodeGroup, runners, dataDir: folder }));
    for (const worker of workers) await worker.start();
    const [own, alone] = [await lastingPort(), await lastingPort()];
    addresses = { application: `127.0.0.1:${own}`, standalone: `127.0.0.1:${alone}` };
    await once(application.listen(own, '127.0.0.1'), 'listening');
    const shipped = parse(host.translate(deployText('metrics/prometheus.yaml'))) as { scrape_configs: object[] };
    prometheus = await Prometheus.start({
      global: { scrape_interval: '1s', evaluation_interval: '1s' },
      rule_files: [join(packageRoot, 'deploy/metrics/rules.yaml')],
      scrape_configs: [
        ...shipped.scrape_configs,
        ...Object.entries(addresses).map(([job_name, target]) => ({
          job_name,
          static_configs: [{ targets: [target] }],
        })),
      ],
    });
    await prometheus.until('sum(up) == 8');
  });

  afterAll(async () => {
    standalone?.kill();
    await standalone?.exited();
    await prometheus.stop();
    application.close();
    await Promise.all([client.close(), ...workers.map((worker) => worker.drain(0))]);
    await host.stop();
    rmSync(folder, { recursive: true, force: true });
  });

  const valuesOf = async (query: string): Promise<number[]> =>
    (await prometheus.query(query)).map(({ value }) => value);
  const command = async (...words: string[]): Promise<void> =>
    expect(await host.exec('job-client', [...words, '--target', host.gateway])).toMatchObject({ code: 0 });

  it('counts every job once while all partitions move back and forth, whatever its type is called', async () => {
    await client.submitMany(Array.from({ length: backlog }, (_, i) => ({ task_id: `t${i}`, node_group: 'idle' })));
    let [rounds, isMoving] = [0, true];
    const load = (async () => {
      for (; isMoving; rounds++) {
        const jobs = groups.flatMap((node_group) => oddTypes.map((type) => ({ node_group, type })));
        await Promise.all(jobs.map((job, i) => client.run({ ...job, task_id: `${rounds}-${i}` })));
      }
    })();
    for (const name of trackers) {
      const own = `{instance="${host.translate(`${name}:7490`)}"}`;
      await command('node', 'drain', name);
      await prometheus.until(`lts_partitions_owned${own} == 0 and on () sum(lts_partitions_owned) == 64`);
      await prometheus.until(`absent(lts_jobs${own}) and absent(lts_feedback${own})`);
      await prometheus.until(`sum(lts_jobs{node_group="idle",state="ready"}) == ${backlog}`);
      await command('node', 'undrain', name);
      await prometheus.until('min(lts_partitions_owned) == 32');
    }
    isMoving = false;
    await load;

    const ofType = rounds * groups.length;
    const all = ofType * oddTypes.length;
    // A scrape that fails on a busy machine hides a series, but not its last value.
    const last = (series: string): string => `last_over_time(${series}[10m])`;
    const ends = ['lts_runs_finished_total', 'lts_worker_attempts_total{outcome="success"}'];
    for (const series of ends) await prometheus.until(`sum(${last(series)}) >= ${all}`);
    const byType = await prometheus.query(
      `sum by (type) (${last('lts_runs_finished_total{outcome="succeeded"}')}) > 0`,
    );
    expect(Object.fromEntries(byType.map(({ labels, value }) => [labels['type'], value]))).toEqual(
      Object.fromEntries(oddTypes.map((type) => [type, ofType])),
    );
    for (const series of [
      ...ends,
      'lts_attempts_total',
      'lts_run_duration_seconds_count',
      'lts_queue_wait_seconds_count',
    ])
      expect([series, await valuesOf(`sum(${last(series)})`)]).toEqual([series, [all]]);
    expect(await valuesOf(`sum(${last('lts_jobs_submitted_total')})`)).toEqual([all + backlog]);
    // The gateway and the library each count them.
    await prometheus.until(`count(lts_client_submits_total{outcome="accepted"} == ${all + backlog}) == 2`);
    expect(await valuesOf(`count(sum by (instance) (${last('lts_runs_finished_total')}) > 0)`)).toEqual([2]);
    expect(await valuesOf('sum(resets(lts_runs_finished_total[1h]))')).toEqual([0]);
    const ready = 'sum(max by (node_group) (lts_jobs{node_group="idle",state="ready"}))';
    expect(await valuesOf(`max_over_time(${ready}[10m:100ms])`)).toEqual([backlog]);
  });

  it('gives a scaler the backlog and its age, and neither while the group is paused', async () => {
    const [size = '', age = ''] = scalingQueries;
    await prometheus.until(`(${size}) == 0 and max(lts_slots{node_group="demo",state="free"}) == 128`);
    const sleeps = Array.from({ length: 200 }, (_, i) => `s${i}`);
    await client.submitMany(sleeps.map((task_id) => ({ task_id, node_group: 'demo', type: 'sleep', payload: '30m' })));
    await prometheus.until(`(${size}) == 200 and (${age}) > 1`);
    await prometheus.until('sum(lts_worker_running{node_group="demo"}) == 128');
    await command('queue', 'pause', 'demo');
    expect(await prometheus.until(`(${size}) and (${age}) == 0`)).toMatchObject([{ value: 128 }]);
  });

  it('has every family of the documentation, and data for each query of the dashboard', async () => {
    const free = ['--listen', '127.0.0.1:0', '--tracker-listen', '127.0.0.1:0', '--console-listen', 'none'];
    const words = ['--data-dir', join(folder, 'standalone'), '--metrics-listen', addresses.standalone];
    standalone = new ServiceProcess(['standalone', ...free, ...words]);
    await standalone.says(`metrics at http://${addresses.standalone}/metrics`);
    await client.submit({ task_id: 'tick', node_group: 'mail', type: '发票 🧾', cron_expression: '* * * * * ?' });
    const names = Object.entries(families).map(([name, { type }]) => (type === 'histogram' ? `${name}_count` : name));
    await command('alert', 'setup', 'ops', '--format', 'webhook', '--url', `http://${addresses.application}/`);
    await command('alert', 'silence', 'NO_WORKER', '--group', 'idle', '--for', '1h', '--reason', 'a test');
    const db = openDatabase(join(folder, 'shop.db'));
    await db.exec(outboxSchema('sqlite'));
    const relay = client.relay({ dialect: 'sqlite', query: db.query });
    onTestFinished(() => relay.close().then(() => db.close()));
    for (const query of [...names, ...dashboardQueries]) await expect(prometheus.until(query)).resolves.not.toEqual([]);
    await prometheus.until('count(lts_problem{kind="NO_WORKER",node_group="idle",severity="critical"}) == 2');
    await prometheus.until('sum(lts_fires_total{outcome="fired"}) == sum(lts_fire_lateness_seconds_count) > 0');
  });

  it('serves texts in which promtool finds no fault', async () => {
    const targets = (await prometheus.query('up')).map(({ labels }) => labels['instance']);
    expect(targets).toHaveLength(9);
    for (const target of targets) {
      const text = await (await fetch(`http://${target}/metrics`)).text();
      expect([target, promtool(['check', 'metrics'], text)]).toEqual([target, { code: 0, output: '' }]);
    }
  });

  it('reports a store that is away, and then the jobs that the gateway keeps when all trackers are gone', async () => {
    await standalone?.stop();
    await host.postgres.kill('SIGINT');
    await prometheus.until('count(lts_store_up == 0) == 2');
    await host.postgres.restart();
    await prometheus.until('count(lts_store_up == 1) == 2 and sum(lts_partitions_owned) == 64');

    for (const name of trackers) await host.down(name);
    const { outcome } = await client.submit({ task_id: 'kept', node_group: 'mail' });
    expect(outcome).toBe('SUBMIT_OUTCOME_STORED_LOCALLY');
    await prometheus.until(
      'lts_failstore_entries{state="pending"} == 1 and on () lts_failstore_oldest_age_seconds > 1',
    );
    await prometheus.until('count(lts_client_submits_total{outcome="stored_locally"} == 1) == 2');
    await prometheus.until('max(lts_worker_connected) == 0');
    await prometheus.until('ALERTS{alertname="LtsNoTracker"} and on () count(ALERTS{alertname="LtsProcessDown"}) == 2');
  });
});
