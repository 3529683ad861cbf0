import { isInNamespace } from '../../../../shared/namespace/names.ts';
import type { ClientHandler } from '../../command.ts';
import type { Target } from '../../target.ts';
import { UsageError } from '../../usage-error.ts';

/** lts node drain: stops giving work to a node. */
export const drainNode: ClientHandler<object> = async ({ args, target, output }) => {
  const request = { node_id: args[0] ?? '' };
  await refuseForeignNode(request.node_id, target);
  const answer = await target.call('AdminService/DrainNode', request);
  output.data(answer, () =>
    answer.changed
      ? `${request.node_id} is drained: it gets no more work; see lts node list`
      : `${request.node_id} was drained already`,
  );
  return 'ok';
};

/** lts node undrain: gives work to a drained node again. */
export const undrainNode: ClientHandler<object> = async ({ args, target, output }) => {
  const request = { node_id: args[0] ?? '' };
  await refuseForeignNode(request.node_id, target);
  const answer = await target.call('AdminService/UndrainNode', request);
  output.data(answer, () =>
    answer.changed ? `${request.node_id} gets work again` : `${request.node_id} was not drained`,
  );
  return 'ok';
};

/** Throws UsageError if a node of another namespace has the id, since a drain holds for every node with it. */
async function refuseForeignNode(id: string, target: Target): Promise<void> {
  const { namespace } = target;
  if (namespace === '') return;
  const { nodes } = await target.callOutside('AdminService/ListNodes', {});
  const foreign = nodes.find(
    (node) => node.node_id === id && node.node_group && !isInNamespace(namespace, node.node_group),
  );
  if (foreign !== undefined)
    throw new UsageError(
      `${id} names a node of group ${foreign.node_group}, which is not in the namespace ${namespace}; to change it too, give no namespace`,
    );
}
