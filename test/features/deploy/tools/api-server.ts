import { generateKeyPairSync, randomUUID } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { OwnServer, serverFolder } from '../../../kit/own-server.ts';
import { lastingPort } from '../../../kit/ports.ts';
import { systemPart } from '../../../kit/system-parts.ts';
import { runTool } from './run-tool.ts';

/** The control plane of Kubernetes on loopback. It makes pods, but has no node to run them. */
export interface ApiServer {
  /** Runs kubectl with words that are separated by spaces. A warning is a failure. */
  kubectl(line: string, input?: object): Promise<string>;
  helm(line: string, input?: object): Promise<string>;
  stop(): Promise<void>;
}

export async function startApiServer(): Promise<ApiServer> {
  const servers: OwnServer[] = [];
  const start = (
    name: string,
    command: string,
    flags: Record<string, string>,
    folder = serverFolder(name),
  ): OwnServer => {
    const args = Object.entries(flags).map(([flag, value]) => `--${flag}=${value}`);
    const server = new OwnServer({ name, command, args, folder, stopSignal: 'SIGKILL' });
    servers.unshift(server);
    return server;
  };
  const [etcd, peer] = [`http://127.0.0.1:${await lastingPort()}`, `http://127.0.0.1:${await lastingPort()}`];
  start('etcd', systemPart('etcd'), {
    'listen-client-urls': etcd,
    'advertise-client-urls': etcd,
    'listen-peer-urls': peer,
  });

  const [folder, port] = [serverFolder('kubernetes'), await lastingPort()];
  const kubeconfig = writeCredentials(folder, port);
  const env = { PATH: process.env['PATH'], HOME: folder, KUBECONFIG: kubeconfig };
  const client =
    (program: string, ...first: string[]): ApiServer['kubectl'] =>
    (line, input = {}) =>
      runTool(program, [...first, ...line.split(' ')], { env, input: JSON.stringify(input) });
  const kubectl = client(systemPart('kubectl'), '--warnings-as-errors');
  const flags = {
    'etcd-servers': etcd,
    'bind-address': '127.0.0.1',
    'advertise-address': '127.0.0.1',
    'secure-port': `${port}`,
    'endpoint-reconciler-type': 'none',
    'cert-dir': '.',
    'token-auth-file': 'tokens.csv',
    'service-account-issuer': 'test',
    'service-account-key-file': 'accounts.key',
    'service-account-signing-key-file': 'accounts.key',
  };
  await start('kube-apiserver', systemPart('kube_apiserver'), flags, folder).ready(async () => {
    await kubectl('get --raw /readyz');
  });
  start('controllers', join(dirname(systemPart('kube_apiserver')), 'kube-controller-manager'), {
    kubeconfig,
    'secure-port': '0',
    'leader-elect': 'false',
    controllers: 'statefulset,deployment,replicaset,serviceaccount,disruption',
  });
  const stop = async (): Promise<void> => {
    for (const server of servers) await server.stop();
  };
  return { kubectl, helm: client(systemPart('helm')), stop };
}

/** Writes the files of the server, and returns the path of the one for its clients. */
function writeCredentials(folder: string, port: number): string {
  const token = randomUUID();
  const { privateKey } = generateKeyPairSync('rsa', { modulusLength: 2_048 });
  writeFileSync(join(folder, 'accounts.key'), privateKey.export({ type: 'pkcs1', format: 'pem' }));
  writeFileSync(join(folder, 'tokens.csv'), `${token},admin,1,system:masters\n`);
  const config = {
    apiVersion: 'v1',
    kind: 'Config',
    clusters: [
      { name: 'test', cluster: { server: `https://127.0.0.1:${port}`, 'certificate-authority': 'apiserver.crt' } },
    ],
    users: [{ name: 'test', user: { token } }],
    contexts: [{ name: 'test', context: { cluster: 'test', user: 'test' } }],
    'current-context': 'test',
  };
  writeFileSync(join(folder, 'config'), JSON.stringify(config), { mode: 0o600 });
  return join(folder, 'config');
}
