import { cpSync } from 'node:fs';
import { join } from 'node:path';
import { eventually } from '../kit/eventually.js';
import { addFields } from './output-facts.js';
import type { Facts } from './promises.js';
import { parseOutput, type Release } from './release.js';

/** Returns the exit codes and JSON fields of the commands that need access control or a stopped tracker. */
export async function accessFacts(lts: Release, folder: string): Promise<Facts> {
  const facts: Facts = {};
  const record = async (command: string, ...options: string[]): Promise<void> => {
    const { code, out } = await lts.withInput('correct horse battery', ...command.split(' '), ...options, '-o', 'json');
    facts[`output of ${command}`] = [`exit=${code}`];
    addFields(facts, `output of ${command}`, parseOutput(out));
  };
  const access = (path = ''): string => join(folder, 'access', path);
  await lts.json('access', 'init', '--dir', access());
  cpSync(access('admin/ca.crt'), access('anna/ca.crt'));
  const tracker = lts.start(
    'job-tracker',
    '--listen',
    '127.0.0.1:0',
    '--data-dir',
    folder,
    '--access',
    access('tracker'),
  );
  try {
    const target = ['--target', await tracker.address()];
    const asAdmin = [...target, '--access', access('admin')];
    await eventually(() => lts.json('job', 'list', ...asAdmin), { everyMs: 200, what: 'the tracker owns its groups' });
    await record('user add anna --role read', ...asAdmin);
    await record('login --name anna', '--out', access('anna'), ...target);
    for (const command of ['user list', 'user roles anna --role operate', 'user password anna', 'user remove anna'])
      await record(command, ...asAdmin);
    await record('token revoke --name gateway', '--authority', access('authority'), ...asAdmin);
  } finally {
    await tracker.stop();
  }
  await record('store set-registry --registry none', '--data-dir', folder);
  return facts;
}
