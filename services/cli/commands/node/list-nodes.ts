import type { Node__Output } from '../../../../shared/grpc/generated/lts/v1/Node.ts';
import { tzdataDiffers } from '../../../../shared/schedule/tzdata.ts';
import type { ClientHandler } from '../../command.ts';
import { reportMissing } from '../../output/report-missing.ts';
import { formatTime, type Output, shortName } from '../../output/output.ts';
import type { ValuesOf } from '../../../../shared/config/settings.ts';
import type { listOptions } from './options.ts';
import { faultsOf } from './tracker-faults.ts';

/** Maximum clock offset from the store before a warning is printed. */
const maxClockOffsetMs = 5_000;

/** lts node list: lists trackers, workers, receivers of results and gateways. */
export const listNodes: ClientHandler<ValuesOf<typeof listOptions>> = async ({ options, target, output }) => {
  // Programs count the nodes of this list.
  const isTable = !(output.isJson || output.isCsv);
  const request = { with_gone: options.gone ?? isTable, with_gateways: options.gateways ?? isTable };
  let { nodes, missing } = await target.call('AdminService/ListNodes', request);
  if (nodes.length > 0 && nodes.every(isGateway)) {
    // The gateway reached no tracker. The plain call waits for one, or fails with the reason.
    await target.call('AdminService/ListNodes', {}).catch((error: unknown) => {
      if (isTable) printNodes(nodes, output);
      throw error;
    });
    ({ nodes, missing } = await target.call('AdminService/ListNodes', request));
  }
  printNodes(nodes, output);
  reportMissing(missing, output);
  return 'ok';
};

function isGateway({ kind }: Node__Output): boolean {
  return kind === 'NODE_KIND_GATEWAY';
}

function printNodes(nodes: Node__Output[], output: Output): void {
  const hasGateways = nodes.some(isGateway);
  const hasOffers = nodes.some(({ resources }) => resources.length > 0);
  output.data(nodes, () => ({
    head: [
      'kind',
      'node',
      'group',
      'state',
      'master',
      'running',
      'slots',
      'address',
      'host',
      'pid',
      'since',
      'version',
      'clock',
      'tzdata',
      'tags',
      'release',
      'load',
      ...(hasOffers ? ['resources'] : []),
      ...(hasGateways ? ['stored'] : []),
    ],
    rows: nodes.map((node) => [
      node.coordinator ? 'COORDINATOR' : shortName(node.kind, 'NODE_KIND'),
      node.node_id,
      node.node_group,
      shortName(node.state, 'NODE_STATE') + (node.last_seen > 0 ? `, last seen ${formatTime(node.last_seen)}` : ''),
      node.master ? 'yes' : '',
      node.stopping === 0 ? node.running : `${node.running} (${node.stopping} to stop)`,
      node.work_threads,
      node.address,
      node.host,
      node.pid,
      formatTime(node.since),
      node.version,
      node._clock_offset === undefined ? '' : formatOffset(node.clock_offset ?? 0),
      node.tzdata,
      node.tags.join(', '),
      node.release,
      node.load === 0 ? '' : node.load.toFixed(2),
      ...(hasOffers ? [node.resources.map(({ name, used, offered }) => `${name} ${used}/${offered}`).join(', ')] : []),
      ...(hasGateways ? [node.stored ?? ''] : []),
    ]),
  }));
  for (const { node_id: id, clock_offset: offset = 0 } of nodes) {
    if (Math.abs(offset) > maxClockOffsetMs)
      output.message(
        `the clock of ${id} is ${Math.abs(offset)} ms ${offset > 0 ? 'ahead of' : 'behind'} the store's: set it by NTP`,
      );
  }
  for (const fault of nodes.flatMap(({ health }) => faultsOf(health))) output.message(fault);
  const apart = tzdataDiffers(nodes.map(({ node_id, tzdata }) => [node_id, tzdata]));
  if (apart !== undefined) output.message(apart);
}

function formatOffset(ms: number): string {
  return `${ms < 0 ? '' : '+'}${ms} ms`;
}
