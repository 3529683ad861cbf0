import { spawnSync } from 'node:child_process';
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Ajv } from 'ajv';
import { validate as lintDockerfile } from 'dockerfile-utils';
import { describe, expect, it } from 'vitest';
import { packageRoot } from '../../../shared/package-root.ts';
import { version } from '../../../shared/version.ts';
import {
  composeFiles,
  deployText,
  ltsServices,
  type Manifest,
  readCompose,
  readImage,
  readManifests,
  secondsOf,
  withAccess,
  withMetrics,
} from '../../harness/deploy/deploy-files.ts';

describe('Dockerfile', () => {
  const image = readImage();

  it('passes the linter', () => {
    expect(
      lintDockerfile(deployText('Dockerfile')).map(({ message, range }) => [range.start.line + 1, message]),
    ).toEqual([]);
    expect(lintDockerfile('FROM node\nEXPOSE many\n')).not.toEqual([]);
  });

  it('pins its base, runs as a user that is not root, and drains', () => {
    for (const base of image.bases) expect(base).toMatch(/^node:26\.\d+\.\d+-\w+-slim$/);
    expect(image.user).toMatch(/^[1-9]\d*:[1-9]\d*$/);
    expect(image.stopSignal).toBe('SIGTERM');
    expect(image.volumes).toEqual([image.environment['LTS_DATA_DIR']]);
    const lts = ['node', '/app/dist/services/cli/main.js'];
    // An init must be process 1, because Node.js would ignore a SIGTERM while it starts.
    expect(image.entrypoint).toEqual(['/usr/bin/tini', '--', ...lts]);
    expect(image.healthcheck).toMatch(/^curl .*\/healthz"$/);
  });

  it.each(composeFiles)('has a pg_dump that is as new as the PostgreSQL of %s', (file) => {
    const client = /ARG POSTGRES_VERSION=(\d+)\nRUN .* postgresql-client-\$\{POSTGRES_VERSION\}/s.exec(
      deployText('Dockerfile'),
    )?.[1];
    const server = /image: postgres:(\d+)/.exec(deployText(file))?.[1];
    expect(Number(client)).toBeGreaterThanOrEqual(Number(server));
  });

  it('has every file in its context that it needs', () => {
    const rules = readFileSync(join(packageRoot, '.dockerignore'), 'utf8')
      .split('\n')
      .filter((line) => line !== '' && !line.startsWith('#'));
    expect(rules[0]).toBe('*');
    const kept = rules.filter((rule) => rule.startsWith('!')).map((rule) => rule.slice(1));
    const { files } = JSON.parse(readFileSync(join(packageRoot, 'package.json'), 'utf8')) as { files: string[] };
    const isKept = (file: string): boolean => kept.some((name) => `${file}/`.startsWith(`${name}/`));
    expect(files.filter((file) => !/^(?:!|dist\/)/.test(file) && !isKept(file))).toEqual([]);
    expect(kept).toEqual(
      expect.arrayContaining(['package.json', 'package-lock.json', 'tsconfig.json', 'shared', 'test', 'LICENSE']),
    );
    expect(kept.filter((name) => !existsSync(join(packageRoot, name)))).toEqual([]);
  });
});

describe.each(composeFiles)('%s', (file) => {
  const compose = readCompose({ POSTGRES_PASSWORD: 'secret' }, file);

  it('fits the schema of the Compose Specification', () => {
    // Does not check formats, since those of this schema are from Go.
    const fits = new Ajv({ strict: false, validateFormats: false, allErrors: true }).compile(
      withoutDraft(join(packageRoot, 'test/features/deploy/schemas/compose-spec.json')),
    );
    for (const each of [compose, withMetrics(compose)])
      expect({ ok: fits(each), errors: fits.errors }).toEqual({ ok: true, errors: null });
    expect(fits({ ...compose, services: { a: { image: 'a', helthcheck: {} } } })).toBe(false);
  });

  it('builds the image of all its services once, with the version of this package', () => {
    const ours = ltsServices(compose);
    expect(ours.filter(([, { build }]) => build !== undefined)).toHaveLength(1);
    expect([...new Set(ours.map(([, { image }]) => image))]).toEqual([`light-task-scheduler:${version}`]);
  });

  // The image looks for PG_VERSION of older releases in this folder. With another volume, it would create an empty database.
  it('mounts the volume of former releases where the image of PostgreSQL refuses older data', () => {
    expect(compose.services['postgres']?.volumes).toEqual(['postgres-data:/var/lib/postgresql']);
    expect(compose.services['postgres']?.environment).not.toHaveProperty('PGDATA');
  });

  it('contains no password, and says which one is missing', () => {
    expect(() => readCompose({}, file)).toThrow(/POSTGRES_PASSWORD.*openssl/);
    expect(deployText(file)).not.toMatch(/PASSWORD: (?![&*])\S/);
  });

  it('publishes the gateway and the console alone, on loopback', () => {
    expect(
      Object.entries(compose.services).flatMap(([name, { ports = [] }]) => ports.map((port) => [name, port])),
    ).toEqual([
      ['job-client', '127.0.0.1:7400:7400'],
      ['job-client', '127.0.0.1:7470:7470'],
      ['console', '127.0.0.1:7480:7480'],
    ]);
    for (const { networks } of Object.values(compose.services)) expect(networks).toEqual(['lts']);
  });

  it('keeps data in volumes that are declared, one per service', () => {
    const used = Object.values(compose.services).flatMap(({ volumes = [] }) =>
      volumes.map((volume) => volume.split(':')[0] ?? ''),
    );
    expect(used.toSorted()).toEqual(Object.keys(compose.volumes).toSorted());
    expect(new Set(used).size).toBe(used.length);
  });

  it('waits for services that exist, checks the health of all, and lets each drain', () => {
    for (const service of Object.values(compose.services)) {
      for (const [needed, { condition }] of Object.entries(service.depends_on ?? {}))
        expect([compose.services[needed] !== undefined, condition]).toEqual([true, 'service_healthy']);
      expect(service.healthcheck.test[0]).toBe('CMD');
      expect(service.restart).toBe('unless-stopped');
      expect(secondsOf(service.stop_grace_period)).toBeGreaterThanOrEqual(30);
    }
  });

  it('gives workers longer to stop than their runs, their abort and their results take', () => {
    const workers = ltsServices(compose).filter(([name]) => name.startsWith('task-tracker'));
    expect(workers.length).toBe(2);
    for (const [, { environment, stop_grace_period }] of workers)
      expect(secondsOf(stop_grace_period)).toBeGreaterThanOrEqual(
        secondsOf(environment['LTS_SHUTDOWN_GRACE'] ?? '') + 15,
      );
  });
});

it('gives each service its own access folder with compose.access.yaml', () => {
  const secured = ltsServices(withAccess(readCompose({ POSTGRES_PASSWORD: 'secret' })));
  const folders = secured.map(([name, { environment, volumes = [] }]) => {
    expect(environment['LTS_ACCESS']).toBe('/access');
    return [name.replace(/-\d$/, ''), volumes.filter((volume) => volume.includes(':/access'))];
  });
  expect(Object.fromEntries(folders)).toEqual({
    'job-tracker': ['./access/tracker:/access:ro'],
    'task-tracker': ['./access/worker:/access:ro'],
    'job-client': ['./access/gateway:/access:ro'],
    agent: ['./access/worker:/access:ro'],
    console: ['./access/gateway:/access:ro'],
  });
});

describe('Kubernetes manifests', () => {
  const manifests = readManifests().filter(({ file }) => file !== 'kustomization.yaml');
  const workloads = manifests.filter(({ manifest }) => manifest.kind === 'StatefulSet').map(({ manifest }) => manifest);

  it('fit the types of the API, without unknown fields', () => {
    expect(typeErrors(manifests.map(({ manifest }) => manifest))).toBe('');
    const [first] = workloads;
    expect(typeErrors([{ ...first, spec: { ...first?.spec, replica: 1 } } as Manifest])).toContain('replica');
  });

  it('are all named by the kustomization, in one namespace', () => {
    const kustomization = readManifests().find(({ file }) => file === 'kustomization.yaml')?.manifest as unknown as {
      resources: string[];
      namespace: string;
      images: { newTag: string }[];
    };
    expect(kustomization.images.map(({ newTag }) => newTag)).toEqual([version]);
    expect(deployText('chart/Chart.yaml')).toContain(`version: ${version}\nappVersion: ${version}\n`);
    expect(kustomization.resources.toSorted()).toEqual([...new Set(manifests.map(({ file }) => file))].toSorted());
    for (const { manifest } of manifests)
      expect(manifest.kind === 'Namespace' ? manifest.metadata.name : manifest.metadata.namespace).toBe(
        kustomization.namespace,
      );
  });

  it('open the JSON API of the gateway in the same Service and by the same rule as gRPC', () => {
    const ports = [{ port: 7400 }, { port: 7470 }];
    const opening = manifests.filter(({ manifest }) => JSON.stringify(manifest).includes('"port":7470'));
    expect(opening.map(({ manifest }) => manifest)).toMatchObject([
      { kind: 'Service', spec: { ports } },
      { kind: 'NetworkPolicy', spec: { ingress: [{ ports }] } },
    ]);
  });

  it('let gateway and console accept calls for some seconds after they were told to stop', () => {
    const behindAddress = manifests
      .filter(({ manifest }) => manifest.kind === 'Service' && manifest.spec?.['selector'] !== undefined)
      .filter(({ manifest }) => manifest.spec?.['clusterIP'] !== 'None')
      .map(({ manifest }) => manifest.metadata.name);
    expect(behindAddress).toEqual(['console', 'job-client']);
    for (const name of behindAddress) {
      const workload = manifests.find(({ manifest }) => manifest.metadata.name === name && manifest.spec?.['template'])
        ?.manifest.spec as unknown as WorkloadSpec;
      const { containers, terminationGracePeriodSeconds } = workload.template.spec;
      const [command, seconds] = containers[0]?.lifecycle?.preStop.exec.command ?? [];
      expect([command, Number(seconds) >= 3]).toEqual(['sleep', true]);
      expect(terminationGracePeriodSeconds).toBeGreaterThan(Number(seconds) + 15);
    }
  });

  it.each(workloads.map((manifest) => ({ name: manifest.metadata.name, manifest })))(
    '$name is probed, restricted, bounded, spread over disruptions, and has the Service that names it',
    ({ name, manifest }) => {
      const spec = manifest.spec as unknown as WorkloadSpec;
      const pod = spec.template.spec;
      const [container] = pod.containers;
      expect(pod.securityContext).toMatchObject({ runAsNonRoot: true, seccompProfile: { type: 'RuntimeDefault' } });
      expect(container).toMatchObject({
        args: [name],
        securityContext: {
          allowPrivilegeEscalation: false,
          readOnlyRootFilesystem: true,
          capabilities: { drop: ['ALL'] },
        },
      });
      expect(container?.resources).toMatchObject({
        requests: { cpu: expect.any(String), memory: expect.any(String) },
        limits: { memory: expect.any(String) },
      });
      for (const probe of [container?.startupProbe, container?.livenessProbe, container?.readinessProbe])
        expect(probe?.httpGet).toBeDefined();
      expect(pod.terminationGracePeriodSeconds).toBeGreaterThanOrEqual(30);
      const find = (kind: string, called: string): Manifest | undefined =>
        manifests.find((other) => other.manifest.kind === kind && other.manifest.metadata.name === called)?.manifest;
      expect(find('Service', spec.serviceName)?.spec).toMatchObject({
        clusterIP: 'None',
        selector: spec.selector.matchLabels,
      });
      expect(find('PodDisruptionBudget', name)?.spec).toMatchObject({ maxUnavailable: 1, selector: spec.selector });
      expect(spec.template.metadata.labels).toEqual(spec.selector.matchLabels);
      const places = [...(pod.volumes ?? []), ...(spec.volumeClaimTemplates ?? []).map(({ metadata }) => metadata)].map(
        (volume) => volume.name,
      );
      expect(container?.volumeMounts.map((mount) => mount.name).toSorted()).toEqual(places.toSorted());
    },
  );
});

interface Probe {
  httpGet?: object;
}

interface WorkloadSpec {
  serviceName: string;
  selector: { matchLabels: Record<string, string> };
  volumeClaimTemplates?: { metadata: { name: string } }[];
  template: {
    metadata: { labels: Record<string, string> };
    spec: {
      terminationGracePeriodSeconds: number;
      securityContext: object;
      volumes?: { name: string }[];
      containers: {
        volumeMounts: { name: string }[];
        resources: object;
        startupProbe?: Probe;
        livenessProbe?: Probe;
        readinessProbe?: Probe;
        lifecycle?: { preStop: { exec: { command: string[] } } };
      }[];
    };
  };
}

/** Removes the name of the draft, which the validator does not know. The schema fits draft 7, its default. */
function withoutDraft(path: string): object {
  const { $schema: _draft, ...schema } = JSON.parse(readFileSync(path, 'utf8')) as { $schema: string };
  return schema;
}

const modules: Record<string, string> = {
  v1: 'core/v1',
  'apps/v1': 'apps/v1',
  'policy/v1': 'policy/v1',
  'networking.k8s.io/v1': 'networking/v1',
};

/** Returns the errors of the compiler for the objects as literals of the API's types, or ''. */
function typeErrors(manifests: readonly Manifest[]): string {
  const folder = mkdtempSync(join(packageRoot, 'dist/manifests-'));
  try {
    const lines = manifests.map(
      (manifest, index) =>
        `export const m${index}: import('kubernetes-types/${modules[manifest.apiVersion] ?? manifest.apiVersion}').${manifest.kind} = ${JSON.stringify(manifest)};`,
    );
    writeFileSync(join(folder, 'manifests.ts'), lines.join('\n'));
    writeFileSync(
      join(folder, 'tsconfig.json'),
      JSON.stringify({
        compilerOptions: {
          strict: true,
          noEmit: true,
          module: 'preserve',
          moduleResolution: 'bundler',
          target: 'ES2023',
          types: [],
          skipLibCheck: true,
        },
        files: ['manifests.ts'],
      }),
    );
    return spawnSync(process.execPath, [join(packageRoot, 'node_modules/typescript/bin/tsc'), '-p', folder], {
      encoding: 'utf8',
    }).stdout;
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}

it('the workflows and the image use the release of Node.js that the package requires', () => {
  const read = (path: string): string => readFileSync(join(packageRoot, path), 'utf8');
  const { engines } = JSON.parse(read('package.json')) as { engines: { node: string } };
  const workflows = ['ci', 'nightly', 'release'].map((name) => `.github/workflows/${name}.yml`);
  for (const path of [...workflows, 'deploy/Dockerfile']) {
    const releases = new Set(read(path).match(/(?<=node:|node-version: |NODE_VERSION=)\d+/g));
    expect([path, [...releases]]).toEqual([path, [engines.node.replace('>=', '')]]);
  }
});
