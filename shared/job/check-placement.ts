import type { Job, Job__Output } from '../grpc/generated/lts/v1/Job.ts';
import { flag, message, oneOf, refuse, shortText, texts, whole } from './field-checks.ts';
import { resourcesCheck } from './resources.ts';

/** Orders that select exactly one node, for which a job can wait. */
const singleNodeOrders = ['FIRST', 'LAST', 'TURN', 'HASH', 'LEAST_USED', 'LONGEST_UNUSED'];

export const placementCheck = message({
  order: oneOf([...singleNodeOrders, 'RANDOM', 'LEAST_LOADED'], 'NODE_ORDER_'),
  key: shortText,
  wait: flag,
  nodes: texts(100),
  only_nodes: flag,
  not_nodes: texts(100),
  tags: texts(20),
  max_per_node: whole(0, 10_000, ''),
  resources: resourcesCheck,
});

/** Refuses members that contradict each other or have no effect. */
export function checkPlacement({ placement }: Job | Job__Output): void {
  if (!placement) return;
  const { order, wait, nodes = [], only_nodes: onlyNodes, not_nodes: notNodes = [] } = placement;
  if (onlyNodes === true && nodes.length === 0) refuse('placement.only_nodes', true, 'name them in placement.nodes');
  const both = nodes.find((node) => notNodes.includes(node));
  if (both !== undefined)
    refuse('placement.not_nodes', notNodes, `it excludes ${both}, which is also in placement.nodes`);
  const selectsOneNode = singleNodeOrders.some((name) => order === `NODE_ORDER_${name}`);
  if (wait === true && !selectsOneNode && (nodes.length === 0 || onlyNodes === true))
    refuse(
      'placement.wait',
      true,
      `there is no node to wait for; give an order (${singleNodeOrders.join(', ')}) or preferred nodes`,
    );
}
