import { formatAddress, parseAddress } from '../../../../shared/config/address.ts';
import { loadSettings } from '../../../../shared/config/load-settings.ts';
import type { SettingFields } from '../../../../shared/config/settings.ts';
import { connectionText } from '../../../../shared/errors/connection-text.ts';
import { LtsError } from '../../../../shared/errors/lts-error.ts';
import { readyService } from '../../../../shared/grpc/health.ts';
import { askHealth, type HealthAnswer } from '../../../../shared/grpc/health-client.ts';
import { type AskedProcess, askProcesses } from '../../../../shared/health-socket/ask-processes.ts';
import { socketFolder } from '../../../../shared/health-socket/socket-path.ts';
import { systemClock } from '../../../../shared/time/clock.ts';
import type { ClientHandler } from '../../command.ts';
import { processSettings } from '../../options/process-settings.ts';
import { serviceCommands } from '../service/commands.ts';
import { UsageError } from '../../usage-error.ts';

interface CheckOptions {
  self: boolean;
  ready: boolean;
  dataDir: string | undefined;
  config: string | undefined;
}

/** Check result of one node. `problem` is '' if it is healthy. */
interface NodeHealth {
  service: string;
  node: string;
  pid: number | '';
  address: string;
  problem: string;
}

/** Parameters of a check. The deadline is in wall time. */
interface CheckParams {
  ready: boolean;
  deadline: number;
  timeoutMs: number;
  /** Access folder for a node with TLS. */
  access: string | undefined;
}

/**
 * lts node check: checks liveness or readiness. A node is live if it answers, whatever it waits for, since a restart
 * helps only a silent node, or a worker that is blocked beyond its limit. It is ready if it accepts work or was drained by hand.
 * A node that shuts down is live but not ready.
 */
export const checkNode: ClientHandler<CheckOptions> = async ({ options, target, timeoutMs, output }) => {
  const params = {
    ready: options.ready,
    deadline: systemClock.now() + timeoutMs,
    timeoutMs,
    access: target.access,
  };
  const findings = options.self
    ? await checkSelf(options, params)
    : [await checkServer({ service: '', node: '', pid: '' }, target.address, params)];
  output.data(findings, () => ({
    head: ['service', 'node', 'pid', 'address', options.ready ? 'ready' : 'lives', 'why not'],
    rows: findings.map(({ service, node, pid, address, problem }) => [
      service,
      node,
      pid,
      address,
      problem === '' ? 'yes' : 'NO',
      problem,
    ]),
  }));
  return findings.every(({ problem }) => problem === '') ? 'ok' : 'failed';
};

async function checkSelf(options: CheckOptions, params: CheckParams): Promise<NodeHealth[]> {
  const { dataDir, folder } = foldersOf(options);
  const asked = await askProcesses(folder, params.timeoutMs);
  if (asked.length > 0) return Promise.all(asked.map((process) => checkProcess(process, params)));
  return [
    {
      service: '',
      node: '',
      pid: '',
      address: '',
      problem: `no service on this host uses the data folder ${dataDir}; start one, or name its folder with --data-dir or LTS_DATA_DIR`,
    },
  ];
}

async function checkProcess({ service, pid, answer }: AskedProcess, params: CheckParams): Promise<NodeHealth> {
  const finding = { service, node: '', pid, address: '' };
  switch (answer.kind) {
    case 'silent':
      return {
        ...finding,
        problem: `no answer within ${params.timeoutMs} ms: the process is paused, or its main thread is blocked`,
      };
    case 'dead':
      return { ...finding, problem: 'the process ended without shutting down' };
    case 'failed':
      return { ...finding, problem: answer.why };
    case 'gone':
      return { ...finding, problem: 'it has shut down' };
    case 'state': {
      const { nodeId: node, address, leaving, unready, failure = '' } = answer.state;
      const known = { ...finding, node, address };
      if (failure !== '') return { ...known, problem: failure };
      // A server that shuts down closes its port before it exits.
      if (leaving) return { ...known, problem: params.ready ? 'it is shutting down' : '' };
      return address === ''
        ? { ...known, problem: params.ready ? unready : '' }
        : checkServer(known, address, { ...params, access: answer.state.access ?? params.access }, unready);
    }
  }
}

/** Checks whether the node accepts work, or was asked not to. */
const checkReady = (address: string, deadline: number, access?: string): Promise<HealthAnswer> =>
  askHealth(address, readyService, deadline, access);

const checkLive = (address: string, deadline: number, access?: string): Promise<HealthAnswer> =>
  askHealth(address, '', deadline, access);

/**
 * Checks the health service on the node's port. The service "" stands for the whole process.
 *
 * @param ownReason why the node is not ready, from its local socket, which tells more than its port
 */
async function checkServer(
  known: Omit<NodeHealth, 'problem' | 'address'>,
  address: string,
  { ready, deadline, timeoutMs, access }: CheckParams,
  ownReason = '',
): Promise<NodeHealth> {
  try {
    const check = ready ? checkReady : checkLive;
    const { status, unready } = await check(callableAddress(address), deadline, access);
    const why =
      ownReason ||
      unready ||
      'the node is on stand-by, takes over partitions or shuts down, or its disk is full; see lts cluster';
    return { ...known, address, problem: status === 'SERVING' ? '' : `its health is ${status}: ${why}` };
  } catch (error) {
    if (!(error instanceof LtsError)) throw error;
    const why =
      error.reason === 'DEADLINE_PASSED'
        ? `its port does not answer within ${timeoutMs} ms`
        : `its port does not answer: ${connectionText(error.message)}`;
    return { ...known, address, problem: why };
  }
}

/** Replaces a wildcard listen address by loopback. */
function callableAddress(address: string): string {
  const parsed = parseAddress(address);
  const loopback = { '0.0.0.0': '127.0.0.1', '::': '::1' }[parsed?.host ?? ''];
  return parsed === undefined || loopback === undefined
    ? address
    : formatAddress({ host: loopback, port: parsed.port });
}

/** Returns the data folder as any service would read it, and the socket folder in it. */
function foldersOf(options: CheckOptions): { dataDir: string; folder: string } {
  const fields = Object.assign(
    {},
    processSettings.fields,
    ...serviceCommands.map((service) => service.settings.fields),
  ) as SettingFields;
  try {
    const { values } = loadSettings(
      { fields, checks: [] },
      { flags: { dataDir: options.dataDir }, file: options.config, allowMissing: true },
    );
    const dataDir = values['dataDir'] as string;
    return { dataDir, folder: socketFolder(dataDir) };
  } catch (error) {
    throw error instanceof LtsError ? new UsageError(error.message) : error;
  }
}
