/* The exit codes that the help of each kind of command lists. */
import type { ClientCommand } from '../command.ts';
import { type ExitMeanings, generalMeanings } from '../exit-codes.ts';

/** Returns the exit codes of a client command with their meanings. */
export function clientExits({ exits, exitMeanings, hasCallExits = true }: ClientCommand): ExitMeanings {
  return {
    ...generalMeanings('ok', 'failed', 'usage', ...exits),
    ...(hasCallExits ? generalMeanings('refused', 'unavailable', 'timeout') : { usage: wrongUsage }),
    ...exitMeanings,
  };
}

const wrongUsage = 'An argument or an option is wrong.';

export const storeExits: ExitMeanings = {
  ...generalMeanings('ok', 'failed'),
  usage: wrongUsage,
  notFound: 'There is no store in --data-dir, or in the database of --postgres-url.',
  refused:
    'The command was refused, for example because the database does not exist, or the store belongs to another cluster or to a newer release.',
  unavailable: 'The store or the registry could not be reached, or the store is locked.',
  timeout: 'The store or the registry did not answer in time.',
};

export const serviceExits: ExitMeanings = {
  ok: 'The service stopped in order after SIGTERM or SIGINT.',
  failed: 'A second signal ended the service before it had stopped in order.',
  usage: wrongUsage,
  software: 'The service met an error that it cannot handle.',
  config: 'The service cannot start: its settings are wrong (all problems are printed).',
};

export const configExits: ExitMeanings = {
  ...generalMeanings('ok', 'failed'),
  usage: wrongUsage,
  config: 'The settings of a service are wrong (all problems are printed).',
};

export const testServerExits: ExitMeanings = {
  ok: 'The scheduler has stopped.',
  failed: 'The scheduler failed.',
  usage: wrongUsage,
  refused: 'The value of --now or --outbox cannot be used.',
  unavailable: 'The database of --outbox could not be reached.',
};
