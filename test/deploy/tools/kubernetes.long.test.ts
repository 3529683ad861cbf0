import { appendFileSync, cpSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { packageRoot } from '../../../shared/package-root.js';
import { eventually } from '../../kit/eventually.js';
import { generatedFiles, renderChart } from '../chart.js';
import { deployText } from '../deploy-files.js';
import { type ApiServer, startApiServer } from './api-server.js';
import { runTool } from './run-tool.js';
import { testFolder } from './test-folder.js';
import { variants } from './variants.js';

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
])('the chart refuses %j', (values, why) => {
  expect(() => renderChart(values)).toThrow(why);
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

  it('takes the plain manifests by the steps of the manual', async () => {
    const page = readFileSync(join(packageRoot, 'docs/operations/kubernetes.md'), 'utf8');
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
