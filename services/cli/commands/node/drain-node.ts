import type { ClientHandler } from '../../command.js';

/** lts node drain: stops giving work to a node. */
export const drainNode: ClientHandler<object> = async ({ args, target, output }) => {
  const request = { node_id: args[0] ?? '' };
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
  const answer = await target.call('AdminService/UndrainNode', request);
  output.data(answer, () =>
    answer.changed ? `${request.node_id} gets work again` : `${request.node_id} was not drained`,
  );
  return 'ok';
};
