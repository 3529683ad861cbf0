import { appendFileSync, cpSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { packageRoot } from '../../../../shared/package-root.ts';
import { eventually } from '../../../kit/eventually.ts';
import { promtool } from '../../../harness/deploy/prometheus.ts';
import { generatedFiles, renderChart } from '../chart.ts';
import { deployText, type Manifest } from '../../../harness/deploy/deploy-files.ts';
import { type ApiServer, startApiServer } from './api-server.ts';
import { runTool } from './run-tool.ts';
import { testFolder } from './test-folder.ts';
import { variants } from './variants.ts';

const linesOf = (text: string): string[] => text.trim().split('\n');

function hasPods(api: ApiServer, namespace: string, count: number): Promise<boolean> {
  return eventually(async () => linesOf(await api.kubectl(`get pods -n ${namespace} -o name`)).length === count, {
    everyMs: 500,
    what: `${count} pods are admitted`,
  });
}

/** Returns a number for each workload, which grows when its pods must be replaced. */
const generations = (api: ApiServer, namespace: string): Promise<string> =>
  api.kubectl(`get statefulsets,deployments -n ${namespace} -o jsonpath={.items[*].metadata.generation}`);

/** Defines a kind of an operator, without its schema. */
function definitionOf(group: string, version: string, kind: string): object {
  const plural = `${kind.toLowerCase()}s`;
  const schema = { openAPIV3Schema: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true } };
  return {
    apiVersion: 'apiextensions.k8s.io/v1',
    kind: 'CustomResourceDefinition',
    metadata: { name: `${plural}.${group}` },
    spec: {
      group,
      scope: 'Namespaced',
      names: { kind, plural },
      versions: [{ name: version, served: true, storage: true, schema }],
    },
  };
}

it('the generated files are those of npm run manifests', () => {
  for (const [name, text] of Object.entries(generatedFiles())) expect(deployText(name)).toBe(text);
});

it.each([
  [{ registry: 'etcd' }, 'postgres or zookeeper'],
  [{ ingress: { enabled: true, host: 'a' } }, 'need access.enabled'],
  [{ gateway: { serviceType: 'NodePort' } }, 'need access.enabled'],
  [{ access: { enabled: true }, autoscaling: { enabled: true } }, 'needs monitoring.enabled'],
  [{ workers: [{ group: 'a' }] }, 'no runners'],
  [{ workers: [{ runners: 'a' }] }, 'no group'],
  [{ workers: ['a.b', 'a:b'].map((group) => ({ group, runners: 'a' })) }, 'task-tracker-a-b is taken'],
  [{ access: { enable: true } }, 'enable'],
  [{ access: { enabled: 'false' } }, 'enabled'],
  [{ image: { tag: 1.1 } }, 'tag'],
  [{ gateway: { storage: null } }, 'storage'],
  [{ workers: [{ group: 'a', runners: 'a', grace: 600 }] }, 'grace'],
  [{ workers: [{ group: 'a', runners: 'a', graceSeconds: '10m' }] }, 'graceSeconds'],
  [{ workerDefaults: { settings: { LTS_SHUTDOWN_GRACE: '10m' } } }, 'set graceSeconds'],
  [{ settings: { LTS_SHUTDOWN_GRACE: '10m' } }, 'set graceSeconds'],
  [{ settings: { LTS_WORK_THREADS: '10' } }, 'would have no effect'],
])('the chart refuses %j', (values, why) => {
  expect(() => renderChart(values)).toThrow(why);
});

const workloadsOf = (values: object): Manifest[] =>
  renderChart(values).filter(({ kind }) => /StatefulSet|Deployment/.test(kind));

it('the chart passes the settings of pods through, for each service by itself', () => {
  const pod = {
    serviceAccountName: 'cloud',
    nodeSelector: { pool: 'jobs' },
    tolerations: [{ key: 'spot', operator: 'Exists' }],
    affinity: { nodeAffinity: {} },
    priorityClassName: 'high',
    topologySpreadConstraints: [{ maxSkew: 2, topologyKey: 'zone', whenUnsatisfiable: 'DoNotSchedule' }],
    initContainers: [{ name: 'proxy', image: 'proxy:1', restartPolicy: 'Always' }],
  };
  const volumes = [{ name: 'ca', configMap: { name: 'ca' } }];
  const volumeMounts = [{ name: 'ca', mountPath: '/ca' }];
  const sidecars = [{ name: 'logs', image: 'logs:1' }];
  const podLabels = { 'azure.workload.identity/use': 'true', 'app.kubernetes.io/name': 'other' };
  const own = { ...pod, volumes, volumeMounts, sidecars, podAnnotations: { team: 'a' }, podLabels };
  const values = {
    ...{ tracker: own, console: own, agent: own },
    gateway: { ...own, storageClass: 'fast', serviceAnnotations: { internal: 'true' } },
    workers: [
      { ...own, group: 'a', runners: 'a', storageClass: 'fast' },
      { group: 'b', runners: 'b' },
    ],
  };
  const workloads = workloadsOf(values);
  expect(workloads.pop()).toEqual(workloadsOf({ workers: values.workers.slice(1) }).pop());
  const template = {
    metadata: {
      annotations: { team: 'a', 'checksum/settings': expect.any(String) },
      labels: { ...podLabels, 'app.kubernetes.io/name': 'lts' },
    },
    spec: {
      ...pod,
      containers: [
        { volumeMounts: expect.arrayContaining([...volumeMounts, { name: 'data', mountPath: '/data' }]) },
        ...sidecars,
      ],
      volumes: expect.arrayContaining(volumes),
    },
  };
  const withDisk = { template, volumeClaimTemplates: [{ spec: { storageClassName: 'fast' } }] };
  expect(workloads.map(({ spec }) => spec)).toMatchObject([
    { template },
    { template },
    withDisk,
    { template },
    withDisk,
  ]);
  const service = renderChart(values).find(
    ({ kind, metadata }) => kind === 'Service' && metadata.name === 'job-client',
  );
  expect(service?.metadata).toMatchObject({ annotations: { internal: 'true' } });
});

it('the chart replaces no pod for another number of JobTrackers', () => {
  const podsWith = (replicas: number): unknown[] =>
    workloadsOf({ tracker: { replicas } }).map(({ spec }) => (spec as { template?: object }).template);
  expect(podsWith(4)).toEqual(podsWith(3));
});

it('the chart gives the login of ZooKeeper to no pod that runs jobs', () => {
  const workloads = workloadsOf({ registry: 'zookeeper', zookeeper: { login: true } });
  const holders = workloads.filter((each) => JSON.stringify(each).includes('zookeeper-login'));
  expect(holders.map(({ metadata }) => metadata.name)).toEqual(['job-client', 'job-tracker']);
});

it('the chart scales and alerts by the series of its own namespace', () => {
  const objects = renderChart({ autoscaling: { enabled: true }, monitoring: { enabled: true } }, 'live');
  const specOf = (name: string): unknown => objects.find(({ kind }) => kind === name)?.spec;
  const { triggers } = specOf('ScaledObject') as { triggers: { metadata: { query: string } }[] };
  const series = {
    'lts_slots{namespace="live",node_group="demo",state="busy"}': 5,
    'lts_jobs{namespace="live",node_group="demo",state="ready"}': 900,
    'lts_group_paused{namespace="live",node_group="demo"}': 0,
    'lts_group_paused{namespace="staging",node_group="demo"}': 1,
    'lts_partitions{namespace="staging"}': 64,
    'lts_problem{namespace="staging",kind="NO_WORKER",severity="critical"}': 1,
    'up{namespace="staging",job="lts"}': 0,
  };
  const gives = (expr: unknown, labels: string, value: number): object => ({
    expr,
    eval_time: '9m',
    exp_samples: [{ labels, value }],
  });
  const scene = {
    interval: '1m',
    input_series: Object.entries(series).map(([name, value]) => ({ series: name, values: `${value}x10` })),
    promql_expr_test: [
      gives(triggers[0]?.metadata.query, '{}', 905),
      gives('count by (alertname, namespace) (ALERTS)', '{alertname="LtsNoTracker",namespace="live"}', 1),
    ],
  };
  const folder = testFolder();
  writeFileSync(join(folder, 'rules'), JSON.stringify(specOf('PrometheusRule')));
  writeFileSync(join(folder, 'cases'), JSON.stringify({ rule_files: ['rules'], tests: [scene] }));
  expect(promtool(['test', 'rules', join(folder, 'cases')]).output).toContain('SUCCESS');
});

describe('an API server with Pod Security "restricted"', () => {
  let api: ApiServer;

  beforeAll(async () => {
    api = await startApiServer();
    await api.kubectl('create -f -', definitionOf('keda.sh', 'v1alpha1', 'ScaledObject'));
    for (const kind of ['PodMonitor', 'PrometheusRule'])
      await api.kubectl('create -f -', definitionOf('monitoring.coreos.com', 'v1', kind));
    await eventually(() => api.kubectl('wait --for condition=established crd --all'));
  });

  afterAll(() => api.stop());

  it.each(variants)('admits the chart with $name, and rolls it for a new setting', async ({ name, pods, values }) => {
    await api.kubectl(`create namespace ${name}`);
    await api.kubectl(`label namespace ${name} pod-security.kubernetes.io/enforce=restricted`);
    const items = renderChart(values, name);
    await api.kubectl('create --dry-run=server --validate=strict -f -', { apiVersion: 'v1', kind: 'List', items });
    await api.helm('lint --strict deploy/chart -f -', values);
    await api.helm(`install lts deploy/chart -n ${name} -f -`, values);
    await hasPods(api, name, pods);
    await expect(api.kubectl(`run plain --image=plain -n ${name}`)).rejects.toThrow('violates PodSecurity');
    await api.helm(`upgrade lts deploy/chart -n ${name} --set settings.LTS_LOG_LEVEL=debug -f -`, values);
    expect(await generations(api, name)).toMatch(/^2( 2)+$/);
  });

  it('turns access on only if the running workers stay connected', async () => {
    const upgrade = 'upgrade lts deploy/chart -n defaults --set access.enabled=true';
    await expect(api.helm(upgrade)).rejects.toThrow('LTS_ACCEPT_PLAIN_TEXT');
    await api.helm(`${upgrade} --set settings.LTS_ACCEPT_PLAIN_TEXT=true`);
    await api.helm(upgrade);
  });

  it('takes the plain manifests by the steps of the manual', async () => {
    const page = readFileSync(join(packageRoot, 'docs/operations/deploy.md'), 'utf8');
    const steps = /## Plain manifests[^]*?```sh\n([^`]+)/.exec(page)?.[1] ?? '';
    for (const step of linesOf(steps)) await api.kubectl(step.replace('kubectl ', ''));
    expect(await hasPods(api, 'lts', 10)).toBe(true);
  });

  it('evicts a worker while none is ready', async () => {
    for (const number of [0, 1, 2])
      await api.kubectl(
        `patch pod task-tracker-${number} -n lts --subresource status -p {"status":{"phase":"Running"}}`,
      );
    const eviction = { apiVersion: 'policy/v1', kind: 'Eviction', metadata: { name: 'task-tracker-0' } };
    expect(
      await api.kubectl('create --raw /api/v1/namespaces/lts/pods/task-tracker-0/eviction -f -', eviction),
    ).toContain('Success');
  });

  it('rolls the plain manifests for a new setting', async () => {
    const copy = testFolder();
    cpSync(join(packageRoot, 'deploy/kubernetes'), copy, { recursive: true });
    appendFileSync(join(copy, 'settings.env'), 'LTS_LOG_LEVEL=debug\n');
    await api.kubectl(`apply -k ${copy}`);
    expect(await generations(api, 'lts')).toBe('2 2 2 2 2');
  });
});

it.each(['apply', 'apply --server-side'])(
  'kubectl %s takes the plain manifests over those of 0.22.0',
  async (apply) => {
    const api = await startApiServer();
    onTestFinished(() => api.stop());
    const old = testFolder();
    await runTool('sh', ['-c', 'git archive f7e2bae0:deploy/kubernetes | tar -x -C "$0"', old]);
    await api.kubectl(`${apply} -k ${old}`);
    await hasPods(api, 'lts', 9);
    await api.kubectl(`${apply} --validate=strict -k deploy/kubernetes`);
    const names = await api.kubectl('get statefulset job-tracker -n lts -o jsonpath={..env[*].name}');
    // A variable can use only those before it.
    expect(names).toMatch(/^POD_NAME POD_NAMESPACE .*LTS_POSTGRES_PASSWORD_FILE/);
    expect(names).not.toContain('PGPASSWORD');
  },
);
