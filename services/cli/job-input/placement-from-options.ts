import type { ValuesOf } from '../../../shared/config/settings.ts';
import type { NodeOrder } from '../../../shared/grpc/generated/lts/v1/NodeOrder.ts';
import type { Placement } from '../../../shared/grpc/generated/lts/v1/Placement.ts';
import { resourcesFromList } from '../../../shared/job/resources-setting.ts';
import type { placementOptions } from './submit-options.ts';
import { definedFields } from './defined-fields.ts';
import { UsageError } from '../usage-error.ts';

/** Builds the placement from the options, or undefined if they have none. Throws UsageError. */
export function placementFromOptions(options: ValuesOf<typeof placementOptions>): Placement | undefined {
  const { node, preferNode, notNode, tag, nodeOrder, nodeKey, waitForNode, maxPerNode, needs } = options;
  if (node !== undefined && preferNode !== undefined)
    throw new UsageError('give --node or --prefer-node, not both: with --node no other node may run the job');
  const placement = definedFields({
    order: nodeOrder === undefined ? undefined : orderOf(nodeOrder),
    key: nodeKey,
    wait: waitForNode,
    nodes: node ?? preferNode,
    only_nodes: node === undefined ? undefined : true,
    not_nodes: notNode,
    tags: tag,
    max_per_node: maxPerNode,
    resources: needs && resourcesFromList(needs, 'placement.resources'),
  });
  return Object.keys(placement).length === 0 ? undefined : placement;
}

function orderOf(name: string): keyof typeof NodeOrder {
  return `NODE_ORDER_${name.toUpperCase().replaceAll('-', '_')}` as keyof typeof NodeOrder;
}
