import { join } from 'node:path';
import { lts } from './lts.ts';

/** Creates an access folder, with a subfolder and a token for each name and its role. */
export async function createAccess(access: string, roles: Readonly<Record<string, string>>): Promise<void> {
  await lts(['access', 'init', '--dir', access]);
  const create = ['token', 'create', '--authority', join(access, 'authority')];
  for (const [name, role] of Object.entries(roles))
    await lts([...create, '--name', name, '--role', role, '--out', join(access, name)]);
}
