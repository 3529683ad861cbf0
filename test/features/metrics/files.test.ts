import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { parse } from 'yaml';
import { families } from '../../../shared/metrics/families.ts';
import { packageRoot } from '../../../shared/package-root.ts';
import {
  composeFiles,
  deployText,
  ltsServices,
  readCompose,
  readManifests,
  readPodSettings,
  withMetrics,
} from '../../harness/deploy/deploy-files.ts';
import { dashboardQueries, ruleQueries, scalingQueries } from './shipped-queries.ts';

it.each([
  ['dashboard', dashboardQueries],
  ['rules', ruleQueries],
  ['scaler', scalingQueries],
])('the %s names only metrics that exist', (_file, queries) => {
  const names = queries.flatMap((query) => query.match(/\b(?:lts|process|nodejs)_\w+/g) ?? []);
  expect(names).not.toEqual([]);
  expect(names.filter((name) => !(name.replace(/_bucket$/, '') in families))).toEqual([]);
});

it.each(composeFiles)(
  '%s has Prometheus scrape every service, mounts files that exist, and publishes on loopback only',
  (file) => {
    const compose = withMetrics(readCompose({ POSTGRES_PASSWORD: 'secret' }, file));
    const { scrape_configs: jobs } = parse(deployText('metrics/prometheus.yaml')) as {
      scrape_configs: { static_configs: { targets: string[] }[] }[];
    };
    expect(jobs.flatMap((job) => job.static_configs.flatMap(({ targets }) => targets)).toSorted()).toEqual(
      ltsServices(compose)
        .map(([name, { environment }]) => environment['LTS_METRICS_LISTEN']?.replace('0.0.0.0', name) ?? '')
        .toSorted(),
    );
    const services = Object.values(compose.services);
    const sources = services.flatMap(({ volumes = [] }) => volumes.map((volume) => volume.split(':')[0] ?? ''));
    expect(sources).toContain('./metrics/dashboard.json');
    expect(
      sources.filter((name) => !(name in compose.volumes) && !existsSync(join(packageRoot, 'deploy', name))),
    ).toEqual([]);
    expect(services.flatMap(({ ports = [] }) => ports).filter((port) => !port.startsWith('127.0.0.1:'))).toEqual([]);
  },
);

it('Kubernetes names and opens the port on which the pods serve metrics', () => {
  const manifests = readManifests().map(({ manifest }) => manifest);
  const port = Number(readPodSettings()['LTS_METRICS_LISTEN']?.split(':').at(-1));
  const monitor = parse(deployText('metrics/pod-monitor.yaml')) as {
    spec: { podMetricsEndpoints: [{ port: string }] };
  };
  const ports = expect.arrayContaining([{ name: monitor.spec.podMetricsEndpoints[0].port, containerPort: port }]);
  const scraped = { spec: { template: { spec: { containers: [{ ports }] } } } };
  expect(manifests.filter(({ kind }) => kind === 'StatefulSet')).toMatchObject([scraped, scraped, scraped]);
  expect(manifests.find(({ kind, metadata }) => kind === 'NetworkPolicy' && metadata.name === 'metrics')).toMatchObject(
    {
      kind: 'NetworkPolicy',
      spec: { ingress: [{ ports: [{ port }] }] },
    },
  );
});

it.each(['dashboard.json', 'rules.yaml'])('the chart has the present %s, as npm run manifests copies it', (name) => {
  expect(deployText(`chart/files/${name}`)).toBe(deployText(`metrics/${name}`));
});
