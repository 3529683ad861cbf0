import { expect, it } from 'vitest';
import { jobType } from '../../../services/task-tracker/job-type.ts';
import { open, shows, suite, useDeskPage } from '../../harness/console/desk-page.ts';

useDeskPage();

const bank = jobType({
  type: 'bank',
  node_group: 'shop',
  max_retry_times: 3,
  execution_timeout: '30s',
  limits: { max_running: 4, starts_per_second: 50 },
});

it('the command pauses and limits a type, and it and the console show where each rule and limit comes from', async () => {
  await suite.startWorker('w', { nodeGroup: 'shop', runners: bank.runner(() => 'paid') });
  await suite.lts('queue', 'pause', 'shop', '--type', 'bank');
  const edited = await suite.lts('queue', 'limit', 'shop', '--type', 'bank', '--max-running', '1');
  expect(edited).toContain('paused, max running 1 (edited; the code has 4), starts per second 50 (from the code)');

  const id = await suite.submit('payout', { node_group: 'shop', type: 'bank', max_retry_times: 0 });
  expect(await suite.lts('job', 'explain', id)).toContain('type bank is paused');
  await suite.lts('queue', 'limit', 'shop', '--key-max-running', '1');
  await suite.submit('keyed', { node_group: 'shop', type: 'bank', limit_key: 'acme' });
  const mail = await suite.submit('mail', { node_group: 'shop', type: 'mail', limit_key: 'acme' });
  expect(await suite.lts('job', 'explain', mail)).toContain('behind jobs of its key that have the type bank');
  await suite.lts('queue', 'limit', 'shop', '--type', 'bank', '--max-running', 'none');
  expect(await suite.lts('queue', 'resume', 'shop', '--type', 'bank')).toMatch(
    /bank\W+max running 4 \(from the code\)/,
  );
  expect((await suite.ended(id)).message).toBe('paid');

  const shown = await suite.lts('job', 'get', id);
  expect(shown).toMatch(/max retries\W+0 \(as submitted\)/);
  expect(shown).toMatch(/timeout\W+30 ?s \(from its type\)/);
  await open(`runs/${id}`);
  await shows('0 (as submitted)');
  await shows('(from its type)');
});
