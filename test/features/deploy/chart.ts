import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { parse, parseAllDocuments } from 'yaml';
import { packageRoot } from '../../../shared/package-root.ts';
import { systemPart } from '../../kit/system-parts.ts';
import { deployText, type Manifest } from '../../harness/deploy/deploy-files.ts';

export const chartFolder: string = join(packageRoot, 'deploy/chart');

function template(values: object, namespace: string, ...more: string[]): string {
  const words = ['template', 'lts', chartFolder, '--namespace', namespace, '--values', '-', ...more];
  return execFileSync(systemPart('helm'), words, { input: JSON.stringify(values), encoding: 'utf8', stdio: 'pipe' });
}

/** Returns the objects of the chart with these values. Throws the error of Helm. */
export function renderChart(values: object, namespace = 'lts'): Manifest[] {
  return parseAllDocuments(template(values, namespace)).map((document) => document.toJS() as Manifest);
}

/** Returns the generated files, by their paths below deploy/. */
export function generatedFiles(): Record<string, string> {
  const head = '# Generated from deploy/chart by `npm run manifests`.\n';
  // Kustomize has its own way to roll the pods, so the checksum is left out.
  const render = (name: string, values: object = {}): string =>
    head +
    template({ registry: 'zookeeper', ...values }, 'lts', '--show-only', `templates/${name}.yaml`)
      .replaceAll(/^(?:# Source: .*|.*checksum\/settings.*|)\n/gm, '')
      .replace(/^---\n/, '');
  const settings = Object.entries((parse(render('settings')) as Manifest).data ?? {});
  const plain = ['agent', 'console', 'job-client', 'job-tracker', 'network-policy', 'task-tracker'];
  return {
    ...Object.fromEntries(plain.map((name) => [`kubernetes/${name}.yaml`, render(name)])),
    'kubernetes/settings.env': head + settings.map(([name, value]) => `${name}=${value}\n`).join(''),
    'metrics/pod-monitor.yaml': render('pod-monitor', { monitoring: { enabled: true } }),
    'metrics/scaled-object.yaml': render('scaled-object', {
      autoscaling: { enabled: true },
      workerDefaults: { replicas: 1 },
    }),
    // A chart reads no file outside its folder, and npm packs no links.
    'chart/files/dashboard.json': deployText('metrics/dashboard.json'),
    'chart/files/rules.yaml': deployText('metrics/rules.yaml'),
  };
}
