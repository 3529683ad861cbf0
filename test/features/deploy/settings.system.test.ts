import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { serviceCommands } from '../../../services/cli/commands/service/commands.ts';
import { settingsOf } from '../../../services/cli/commands/service/serve.ts';
import { loadSettings } from '../../../shared/config/load-settings.ts';
import type { Settings } from '../../../shared/config/settings.ts';
import { packageRoot } from '../../../shared/package-root.ts';
import {
  composeFiles,
  deployText,
  ltsServices,
  type Manifest,
  readCompose,
  readImage,
  readManifests,
  readPodSettings,
} from '../../harness/deploy/deploy-files.ts';

interface Container {
  args: string[];
  env?: { name: string; value?: string }[];
}

const image = readImage();
const shared = readPodSettings();

/** The command, arguments and variables of a pod. Variables from other sources have a placeholder. */
function fromManifest(manifest: Manifest): [string, string[], Record<string, string>] {
  const [container] = (manifest.spec as unknown as { template: { spec: { containers: [Container] } } }).template.spec
    .containers;
  const own = (container.env ?? []).map(
    ({ name, value }) =>
      [
        name,
        value?.replaceAll('$(POD_NAME)', 'pod-0').replaceAll('$(POD_NAMESPACE)', 'lts') ?? 'from-elsewhere',
      ] as const,
  );
  return [
    `kubernetes ${manifest.metadata.name}`,
    container.args,
    { ...image.environment, ...shared, ...Object.fromEntries(own) },
  ];
}

/** The command and arguments of a unit, and the variables of its settings file. */
function fromUnit(unit: string): [string, string[], Record<string, string>] {
  const text = deployText(`systemd/${unit}`);
  const args = /^ExecStart=\S+ \S+\/main\.js (.*)$/m.exec(text)?.[1]?.split(' ') ?? [];
  const given = [...text.matchAll(/^Environment=(\w+)=(.*)$/gm)].map(
    ([, name = '', value = '']) => [name, value] as const,
  );
  const neededBy: Record<string, Record<string, string>> = {
    'lts-task-tracker.service': { LTS_GROUP: 'g', LTS_RUNNERS: '/opt/runners.mjs' },
    'lts-agent.service': { LTS_GROUP: 'g', LTS_ALLOW_FOLDERS: '/opt/jobs' },
    'lts-relay.service': { LTS_FROM: 'postgres://shop@db/shop' },
  };
  return [`systemd ${unit}`, args, { ...Object.fromEntries(given), ...neededBy[unit] }];
}

const starts: [string, string[], Record<string, string>][] = [
  ...composeFiles.flatMap((file) =>
    ltsServices(readCompose({ POSTGRES_PASSWORD: 'secret' }, file)).map(
      ([name, service]): [string, string[], Record<string, string>] => [
        `${file} ${name}`,
        service.command ?? [],
        { ...image.environment, ...service.environment },
      ],
    ),
  ),
  ...readManifests()
    .filter(({ manifest }) => ['StatefulSet', 'Deployment'].includes(manifest.kind))
    .map(({ manifest }) => fromManifest(manifest)),
  ...readdirSync(join(packageRoot, 'deploy/systemd')).map(fromUnit),
];

const otherKeys = serviceCommands.flatMap(({ settings }) => Object.keys(settings.fields));

describe('what deploy/ starts', () => {
  it('is found', () => {
    expect(starts.length).toBe(26);
  });

  it.each(starts)('%s has valid settings for an existing service', (_name, args, env) => {
    const role = serviceCommands.find(({ name }) => name === args[0]);
    expect(args.length).toBe(1);
    if (role === undefined) throw new Error(`lts ${args[0]} is no service`);
    const { values } = loadSettings(settingsOf(role) as Settings, { env, otherKeys });
    expect(values).toHaveProperty(args[0] === 'console' ? 'target' : 'dataDir');
    if (args[0] === 'job-client' || args[0] === 'standalone')
      expect(values['httpListen']).toEqual({ ...(values['listen'] as object), port: 7470 });
    // An invalid setting is refused, so the check really sees the settings.
    expect(() => loadSettings(settingsOf(role) as Settings, { env: { ...env, LTS_NODE_IDD: 'x' }, otherKeys })).toThrow(
      'LTS_NODE_IDD',
    );
  });
});
