import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { delimiter, join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { JobClient } from '../../../services/job-client/index.ts';
import { lts } from '../../kit/lts.ts';
import { administer, startPasswordPostgres } from '../../kit/password-postgres.ts';
import { ServiceProcess } from '../../kit/service-process.ts';
import { systemPart } from '../../kit/system-parts.ts';

it('store, registry and backup take the password from a file, also after it has changed', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'lts-password-'));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
  const [first, second, file] = ['p@ss:w/rd?#%', ' sec+ond&%41 ', join(folder, 'pass word&')];
  const postgres = await startPasswordPostgres(folder, first);
  onTestFinished(() => postgres.stop());
  const env = {
    LTS_STORE: 'postgres',
    LTS_REGISTRY: 'postgres',
    LTS_POSTGRES_URL: `postgres://lts:outdated@127.0.0.1:${postgres.port}/lts`,
    LTS_POSTGRES_PASSWORD_FILE: file,
    LTS_DATA_DIR: folder,
    PATH: [systemPart('postgres'), process.env['PATH']].join(delimiter),
  };
  expect((await lts(['store', 'check'], { env })).err).toContain('postgresPasswordFile: cannot read');
  writeFileSync(file, `${first}\n`);
  const tracker = new ServiceProcess(['job-tracker', '--listen', '127.0.0.1:0'], env);
  onTestFinished(() => tracker.kill());
  const client = new JobClient({ trackers: [await tracker.address()], submitTimeout: 60_000 });
  onTestFinished(() => client.close());
  await client.submit({ task_id: 'before', node_group: 'g', type: 'echo' });

  // The file is empty for a while, as when a tool writes it in place.
  writeFileSync(file, '');
  const endSessions = "SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE usename = 'lts'";
  await administer(postgres, `ALTER ROLE lts PASSWORD '${second}'`, endSessions);
  await tracker.says('must have one line');
  writeFileSync(file, second);
  const after = await client.submit({ task_id: 'after', node_group: 'g', type: 'echo' });
  expect(after.outcome).toBe('SUBMIT_OUTCOME_ACCEPTED');
  expect(await lts(['store', 'backup', '--file', join(folder, 'dump')], { env })).toMatchObject({ code: 0 });
  expect(await tracker.stop()).toBe(0);
  for (const text of [first, second, 'Deprecation']) expect(tracker.output).not.toContain(text);
});
