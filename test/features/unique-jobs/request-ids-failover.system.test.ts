import { expect, it, onTestFinished } from 'vitest';
import { JobClient, type JobInput } from '../../../services/job-client/index.ts';
import { TaskTracker } from '../../../services/task-tracker/index.ts';
import type { ResponseOf } from '../../../shared/grpc/methods.ts';
import { newId } from '../../../shared/ids.ts';
import { Caller } from '../../harness/protocol/caller.ts';
import { eventually } from '../../kit/eventually.ts';
import { lts } from '../../kit/lts.ts';
import { Cluster, group } from '../../harness/cluster/cluster.ts';
import { ownServices } from '../../harness/cluster/own-services.ts';

const name = (id: string): { node_group: string; request_id: string } => ({ node_group: group, request_id: id });
const job = (id: string): JobInput => ({ ...name(id), task_id: newId(), payload: id });

it('a request runs once through two gateways, a failover and their FailStores', async (test) => {
  const cluster = await Cluster.start({ trackers: 2, store: 'postgres', registry: 'postgres', graceMs: 600_000 });
  onTestFinished(() => cluster.stop());
  const { start } = ownServices(test);
  const gateway = (id: string, timeout: string): Promise<string> =>
    start(
      `job-client --listen 127.0.0.1:0 --node-id ${id} --trackers ${cluster.addresses.join()} --submit-timeout ${timeout}`,
    ).address();
  const [patientAt, hastyAt] = await Promise.all([gateway('patient', '60s'), gateway('hasty', '300ms')]);
  const patient = new JobClient({ gateway: patientAt, submitTimeout: 180_000 });
  const hasty = new JobClient({ gateway: hastyAt, submitTimeout: 180_000 });
  const ran: string[] = [];
  const worker = new TaskTracker({
    trackers: cluster.addresses,
    nodeGroup: group,
    dataDir: false,
    runners: (context) => void ran.push(context.job.text()),
  });
  onTestFinished(async () => {
    await Promise.all([worker.drain(0), patient.close(), hasty.close()]);
  });
  await worker.start();

  const { instance_id: first } = await patient.run(job('ended'));
  const waiting = await patient.submit({ ...job('waiting'), delay: '1h' });
  const ids = Array.from({ length: 100 }, (_, i) => `order ${i}`);
  const owner = await cluster.ownerOf(group);
  const racing = [patient, hasty].map((client) => Promise.all(ids.map((id) => client.run(job(id)))));
  await eventually(() => ran.length > 1, { everyMs: 1 });
  await owner.kill();
  const [byOne, byOther] = (await Promise.all(racing)).map((runs) => runs.map((run) => run.instance_id));
  expect(byOne).toEqual(byOther);
  expect(await patient.submit(job('ended'))).toMatchObject({ instance_id: first });

  const plain = new Caller(hastyAt);
  onTestFinished(() => plain.close());
  const storedTasks = async (): Promise<string[]> => {
    const page = await plain.call<ResponseOf<'FailStoreService/ListEntries'>>('FailStoreService/ListEntries', {});
    return page.entries.map((entry) => entry.task_id);
  };
  await eventually(async () => (await storedTasks()).length === 0);
  for (const tracker of cluster.liveTrackers) await tracker.kill();
  const command = (line: string): ReturnType<typeof lts> =>
    lts(`${line} --group ${group} --target ${hastyAt}`.split(' '));
  const provisional = await hasty.submit(job('ended'));
  expect(provisional).toMatchObject({ outcome: 'SUBMIT_OUTCOME_STORED_LOCALLY' });
  expect(provisional.instance_id).not.toBe(first);
  const { instance_id } = await hasty.submit(job('waiting'));
  await expect(hasty.cancel({ instance_id, node_group: group })).resolves.toMatchObject({ instance_count: 1 });
  const [withdrawn = ''] = await hasty.submitMany([job('withdrawn'), job('withdrawn')]);
  expect((await command('job cancel --request-id withdrawn')).err).toContain('STORED_LOCALLY');
  const [, copy] = await hasty.submitMany([job('copied'), job('copied')]);
  await plain.call('JobService/CancelJob', { instance_id: copy?.instance_id });
  const waited = command('job submit --task-id by-command --request-id ended --payload ended --wait');
  await eventually(async () => (await storedTasks()).includes('by-command'));

  await owner.start();
  expect(await hasty.wait(provisional)).toMatchObject({ instance_id: first });
  expect(await waited).toMatchObject({ code: 0, out: expect.stringContaining(first) });
  expect((await command('job get --request-id ended')).out).toContain(first);
  for (const run of [waiting, withdrawn, copy ?? '']) await expect(patient.wait(run)).rejects.toThrow('CANCELLED');
  expect(ran.toSorted()).toEqual(['ended', ...ids].toSorted());
});
