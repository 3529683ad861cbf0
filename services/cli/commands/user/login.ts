import { renameSync, writeFileSync } from 'node:fs';
import { hostname } from 'node:os';
import { join } from 'node:path';
import { accessFiles, checkAuthorities } from '../../../../shared/access/access-folder.ts';
import type { ValuesOf } from '../../../../shared/config/settings.ts';
import { openForwardingClient } from '../../../../shared/grpc/channel.ts';
import { systemClock } from '../../../../shared/time/clock.ts';
import type { ClientHandler } from '../../command.ts';
import { formatTime } from '../../output/output.ts';
import { readPasswords } from './read-passwords.ts';
import { UsageError } from '../../usage-error.ts';
import type { loginOptions } from './options.ts';

/** lts login: exchanges a password for a token. */
export const logIn: ClientHandler<ValuesOf<typeof loginOptions>> = async ({ options, target, output }) => {
  const { name, out } = options;
  try {
    checkAuthorities(out, systemClock.now());
  } catch {
    const file = join(out, accessFiles.authorities);
    throw new UsageError(
      `${file} is missing or no longer valid; copy the ${accessFiles.authorities} of the cluster there`,
    );
  }
  const [password = ''] = await readPasswords([{ prompt: `Password of ${name}` }]);
  const client = openForwardingClient(target.address, out);
  try {
    // The target's own clients send a token, which this folder may not have yet.
    const request = { name, password, device: `lts on ${hostname()}` };
    const { token, session } = await target.call('UserService/LogIn', request, client);
    const next = join(out, `.${accessFiles.token}.new`);
    writeFileSync(next, `${token}\n`, { mode: 0o600 });
    renameSync(next, join(out, accessFiles.token));
    output.data(session, () => `${name} is logged in until ${formatTime(session?.ends_at ?? 0)}: --access ${out}`);
    return 'ok';
  } finally {
    client.close();
  }
};
