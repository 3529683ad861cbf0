import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { DockerfileParser } from 'dockerfile-ast';
import { parse, parseAllDocuments } from 'yaml';
import { packageRoot } from '../../../shared/package-root.ts';

/** The fields of a service in compose.yaml that tests read. */
export interface ComposeService {
  image: string;
  build?: object;
  command?: string[];
  environment: Record<string, string>;
  healthcheck: { test: string[]; interval: string; timeout: string; retries: number };
  depends_on?: Record<string, { condition: string }>;
  ports?: string[];
  volumes?: string[];
  networks: string[];
  restart: string;
  stop_grace_period: string;
}

export interface ComposeFile {
  services: Record<string, ComposeService>;
  networks: Record<string, unknown>;
  volumes: Record<string, unknown>;
}

export interface Manifest {
  apiVersion: string;
  kind: string;
  metadata: { name: string; namespace?: string };
  spec?: Record<string, unknown>;
  data?: Record<string, string>;
}

/** The text of a file below deploy/. */
export function deployText(name: string): string {
  return readFileSync(join(packageRoot, 'deploy', name), 'utf8');
}

/** The Compose files that describe a whole cluster. */
export const composeFiles = ['compose.yaml', 'compose.postgres.yaml'] as const;

/** Reads a Compose file and replaces variables like Compose: `${NAME:?message}` throws when the variable is missing. */
export function readCompose(variables: Record<string, string>, file = 'compose.yaml'): ComposeFile {
  const text = deployText(file)
    .split('\n')
    .filter((line) => !line.trimStart().startsWith('#'))
    .join('\n');
  const filled = text.replaceAll(/\$\{(\w+)(?::\?([^}]*))?\}/g, (_whole, name: string, message?: string) => {
    const value = variables[name];
    if (value === undefined || value === '')
      throw new Error(`required variable ${name} is missing a value: ${message ?? ''}`);
    return value;
  });
  return parse(filled, { merge: true }) as ComposeFile;
}

/** Merges another Compose file into one: variables by their names, more volumes, and new services. */
function withFile(file: ComposeFile, name: string): ComposeFile {
  const more = parse(deployText(name), { merge: true }) as ComposeFile;
  const merged = Object.entries(file.services).map(([key, service]): [string, ComposeService] => {
    const { environment = {}, volumes = [] } = more.services[key] ?? {};
    return [
      key,
      {
        ...service,
        environment: { ...service.environment, ...environment },
        volumes: [...(service.volumes ?? []), ...volumes],
      },
    ];
  });
  return {
    ...file,
    services: { ...more.services, ...Object.fromEntries(merged) },
    volumes: { ...file.volumes, ...more.volumes },
  };
}

export const withAccess = (file: ComposeFile): ComposeFile => withFile(file, 'compose.access.yaml');
export const withMetrics = (file: ComposeFile): ComposeFile => withFile(file, 'compose.metrics.yaml');

/** The services of compose.yaml that run our image, by name. */
export function ltsServices(file: ComposeFile): [string, ComposeService][] {
  return Object.entries(file.services).filter(([, { image }]) => image.startsWith('light-task-scheduler'));
}

/** All Kubernetes objects, with the file of each. */
export function readManifests(): { file: string; manifest: Manifest }[] {
  return readdirSync(join(packageRoot, 'deploy/kubernetes'))
    .filter((file) => file.endsWith('.yaml'))
    .flatMap((file) =>
      parseAllDocuments(deployText(`kubernetes/${file}`)).map((document) => {
        if (document.errors.length > 0) throw new Error(`${file}: ${document.errors.join('; ')}`);
        return { file, manifest: document.toJS() as Manifest };
      }),
    );
}

/** The variables of all pods of the plain manifests. */
export function readPodSettings(): Record<string, string> {
  const lines = deployText('kubernetes/settings.env').matchAll(/^(\w+)=(.*)$/gm);
  return Object.fromEntries(Array.from(lines, ([, name = '', value = '']) => [name, value]));
}

/** How the image is run. */
export interface Image {
  entrypoint: string[];
  environment: Record<string, string>;
  /** A line for the shell. */
  healthcheck: string;
  user: string;
  stopSignal: string;
  volumes: string[];
  /** Base images, with the values of ARGs. */
  bases: string[];
}

/** Reads the last stage of the Dockerfile. */
export function readImage(): Image {
  const dockerfile = DockerfileParser.parse(deployText('Dockerfile'));
  const all = dockerfile.getInstructions();
  const froms = dockerfile.getFROMs();
  const args = new Map(
    dockerfile.getARGs().map((arg) => [arg.getProperty()?.getName() ?? '', arg.getProperty()?.getValue() ?? '']),
  );
  const lastFrom = froms.at(-1)?.getRange().start.line ?? 0;
  const ofLastStage = (keyword: string): string[] =>
    all
      .filter((one) => one.getKeyword() === keyword && one.getRange().start.line > lastFrom)
      .map((one) => one.getRawArgumentsContent() ?? '');
  const last = (keyword: string): string => ofLastStage(keyword).at(-1) ?? '';
  const pairs = ofLastStage('ENV').flatMap((text) =>
    text.split(/\s+/).map((pair) => pair.split('=') as [string, string]),
  );
  return {
    entrypoint: JSON.parse(last('ENTRYPOINT')) as string[],
    environment: Object.fromEntries(pairs),
    healthcheck: last('HEALTHCHECK').replace(/^.*?CMD\s+/, ''),
    user: last('USER'),
    stopSignal: last('STOPSIGNAL'),
    volumes: ofLastStage('VOLUME'),
    bases: froms.map((from) =>
      (from.getImage() ?? '').replaceAll(/\$\{(\w+)\}/g, (_whole, name: string) => args.get(name) ?? ''),
    ),
  };
}

/** Seconds of a duration such as 30s. */
export function secondsOf(text: string): number {
  const seconds = /^(\d+)s$/.exec(text)?.[1];
  if (seconds === undefined) throw new Error(`${text} is not a number of seconds`);
  return Number(seconds);
}
