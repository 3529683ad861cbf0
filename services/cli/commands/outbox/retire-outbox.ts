import type { ClientHandler } from '../../command.ts';

/** lts outbox retire: lets the trackers forget an outbox. */
export const retireOutbox: ClientHandler<object> = async ({ args: [name = ''], target, output }) => {
  const answer = await target.call('AlertService/RetireOutbox', { name });
  output.data(answer, () => `outbox ${name} is retired, until a relay reports on it again`);
  return 'ok';
};
