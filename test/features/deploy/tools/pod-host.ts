import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { StatefulSetSpec } from 'kubernetes-types/apps/v1.js';
import type { Container, PodSpec } from 'kubernetes-types/core/v1.js';
import { packageRoot } from '../../../../shared/package-root.ts';
import { lastingPort } from '../../../kit/ports.ts';
import { ServiceProcess } from '../../../kit/service-process.ts';
import { type Manifest, readImage } from '../../../harness/deploy/deploy-files.ts';

export interface PodHostOptions {
  folder: string;
  /** The keys and values of each Secret. */
  secrets: Record<string, Record<string, string>>;
  /** The addresses on this machine of the servers that the chart does not have. */
  servers: Record<string, string>;
}

export interface Pod {
  name: string;
  process: ServiceProcess;
  /** Whether a probe of its container succeeds. */
  passes(probe: 'startupProbe' | 'livenessProbe' | 'readinessProbe'): Promise<boolean>;
}

/** Runs the pods of manifests as processes. Names and ports become ports of 127.0.0.1, and volumes become folders. */
export class PodHost {
  readonly pods: Pod[] = [];
  readonly #manifests: readonly Manifest[];
  readonly #options: PodHostOptions;
  readonly #addresses: Map<string, string>;

  constructor(manifests: readonly Manifest[], options: PodHostOptions) {
    this.#manifests = manifests;
    this.#options = options;
    this.#addresses = new Map(Object.entries(options.servers));
  }

  async start(): Promise<void> {
    const starts: (() => Pod)[] = [];
    for (const { metadata, spec } of this.#manifests.filter(({ kind }) => /StatefulSet|Deployment/.test(kind))) {
      const { replicas = 1, serviceName, template } = spec as unknown as StatefulSetSpec;
      const { namespace = '' } = metadata;
      for (let number = 0; number < replicas; number++) {
        const name = `${metadata.name}-${number}`;
        for (const { containerPort } of template.spec?.containers[0]?.ports ?? []) {
          const address = `127.0.0.1:${await lastingPort()}`;
          for (const host of [metadata.name, name, `${name}.${serviceName}`, `${name}.${serviceName}.${namespace}.svc`])
            this.#addresses.set(`${host}:${containerPort}`, address);
        }
        starts.push(() => this.#run(name, namespace, template.spec as PodSpec));
      }
    }
    for (const start of starts) this.pods.push(start());
  }

  /** Returns the address on this machine for a host:port of the cluster. */
  addressOf(address: string): string {
    return this.#addresses.get(address) ?? missing(address);
  }

  async stop(): Promise<void> {
    for (const { process } of this.pods) process.kill();
    for (const { process } of this.pods) await process.exited();
  }

  #run(name: string, namespace: string, { containers, volumes = [] }: PodSpec): Pod {
    const container = containers[0] as Container;
    const root = join(this.#options.folder, name);
    for (const mount of container.volumeMounts ?? []) {
      mkdirSync(join(root, mount.mountPath), { recursive: true });
      const { secretName, items } = volumes.find((volume) => volume.name === mount.name)?.secret ?? {};
      const secret = secretName === undefined ? {} : (this.#options.secrets[secretName] ?? missing(secretName));
      for (const { key, path } of items ?? Object.keys(secret).map((each) => ({ key: each, path: each })))
        writeFileSync(join(root, mount.mountPath, path), secret[key] ?? missing(key));
    }
    const local = (value: string): string => {
      if (value.startsWith('/app/')) return join(packageRoot, value.slice('/app/'.length));
      if (value.startsWith('/')) return join(root, value);
      return value.replace('[::]', name).replaceAll(/[\w.-]+:\d+/g, (address) => this.addressOf(address));
    };
    const env = Object.entries(
      this.#environment(container, { 'metadata.name': name, 'metadata.namespace': namespace }),
    );
    return {
      name,
      process: new ServiceProcess(
        container.args ?? [],
        Object.fromEntries(env.map(([key, value]) => [key, local(value)])),
      ),
      passes: async (probe) => {
        const { path, port } = container[probe]?.httpGet ?? {};
        const number = container.ports?.find((each) => each.name === port)?.containerPort;
        return (await fetch(`http://${this.addressOf(`${name}:${number}`)}${path}`)).ok;
      },
    };
  }

  #environment({ env = [], envFrom = [] }: Container, fields: Record<string, string>): Record<string, string> {
    // On loopback, reflection would be on by default.
    const all: Record<string, string> = { LTS_REFLECTION: 'false', ...readImage().environment };
    for (const { configMapRef } of envFrom)
      Object.assign(all, this.#manifests.find(({ metadata }) => metadata.name === configMapRef?.name)?.data);
    for (const { name, value, valueFrom: { fieldRef, secretKeyRef } = {} } of env)
      all[name] =
        value?.replaceAll(/\$\((\w+)\)/g, (_whole, other: string) => all[other] ?? missing(other)) ??
        fields[fieldRef?.fieldPath ?? ''] ??
        this.#options.secrets[secretKeyRef?.name ?? '']?.[secretKeyRef?.key ?? ''] ??
        missing(name);
    return all;
  }
}

function missing(name: string): never {
  throw new Error(`the cluster has no ${name}`);
}
