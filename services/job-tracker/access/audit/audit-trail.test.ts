import { Metadata } from '@grpc/grpc-js';
import { beforeEach, expect, it } from 'vitest';
import { recordCaller } from '../../../../shared/access/caller.ts';
import { passCaller } from '../../../../shared/access/passed-caller.ts';
import { Rights } from '../../../../shared/access/rights.ts';
import { LtsError } from '../../../../shared/errors/lts-error.ts';
import { encodeJob } from '../../../../shared/grpc/codecs/job-codec.ts';
import { silentLogger } from '../../../../shared/log/logger.ts';
import { VirtualClock } from '../../../../test/kit/virtual-clock.ts';
import type { AuditRow } from '../../store/audit-store.ts';
import { AuditTrail } from './audit-trail.ts';

type Row = Omit<AuditRow, 'seq'>;

let rows: Row[];
let clock: VirtualClock;
let trail: AuditTrail;
beforeEach(() => {
  rows = [];
  clock = new VirtualClock();
  const job = {
    task_id: 'report',
    node_group: 'g',
    payload: Buffer.from('secret'),
    ext_params: { key: 'secret' },
    max_retry_times: 2,
  };
  const deps = {
    store: {
      audit: { appendAudit: async (given: readonly Row[]) => void rows.push(...given) },
      status: { findSchedule: async () => ({ job: encodeJob(job) }) },
    },
    groups: { groups: new Map([['g', { gate: { limits: { maxRunning: 3 } } }]]) },
    drain: { groupOf: () => '' },
    clock,
    log: silentLogger,
  };
  trail = new AuditTrail(deps as unknown as ConstructorParameters<typeof AuditTrail>[0]);
});

/** Makes a call with these roles, as a user or through a gateway that names one. */
async function call(
  method: string,
  request: object,
  { roles = ['operate'], for: person = '', error = undefined as LtsError | undefined } = {},
): Promise<void> {
  const made = { getPath: () => `/lts.v1.${method}`, getPeer: () => '10.0.0.1:5', metadata: new Metadata(), request };
  recordCaller(made, { name: 'anna', rights: new Rights(roles) });
  if (person !== '') {
    const theirs = { getPeer: () => '10.0.0.9:7' };
    recordCaller(theirs, { name: person, rights: new Rights([]) });
    passCaller(made.metadata, Object.assign(theirs, { getPath: () => '' }));
  }
  trail.count(made, request);
  await (
    await trail.observe(made)
  )?.(error);
}

it('records what a call changes, without payloads and parameters', async () => {
  const change = { payload: Buffer.from('new secret'), ext_params: { other: 'secret' }, max_retry_times: 5, type: '' };
  await call('ScheduleService/UpdateSchedule', {
    node_group: 'g',
    task_id: 'report',
    instance_id: 'x',
    job: change,
    fields: [],
  });
  await call('ScheduleService/DeleteSchedule', { node_group: 'g', task_id: 'report' });
  await call('AdminService/SetGroupLimits', {
    node_group: 'g',
    limits: { max_running: 0, _max_running: 'max_running', backlog: 0 },
  });
  expect(rows[0]).toMatchObject({
    caller: 'anna',
    via: '',
    address: '10.0.0.1:5',
    method: 'UpdateSchedule',
    target: 'report',
    nodeGroup: 'g',
    reason: '',
  });
  expect(JSON.parse(rows[0]?.newValue ?? '')).toEqual({
    instance_id: 'x',
    job: { payload: '10 bytes', ext_params: ['other'], max_retry_times: 5 },
  });
  expect(JSON.parse(rows[0]?.oldValue ?? '')).toEqual({ payload: '6 bytes', ext_params: ['key'], max_retry_times: 2 });
  expect(rows[1]).toMatchObject({ method: 'DeleteSchedule', oldValue: rows[0]?.oldValue, newValue: '' });
  expect(rows[2]).toMatchObject({ oldValue: '{"max_running":3}', newValue: '{"limits":{"max_running":0}}' });
  expect(JSON.stringify(rows)).not.toContain('secret');
});

it('records headers and variables of jobs by their names', async () => {
  const job = {
    script: { program: 'sh', environment: { TOKEN: 'secret' } },
    web_call: { headers: { Cookie: 'secret' } },
  };
  await call('ScheduleService/UpdateSchedule', { node_group: 'g', task_id: 'report', job, fields: [] });
  expect(JSON.parse(rows[0]?.newValue ?? '')).toEqual({
    job: { script: { program: 'sh', environment: ['TOKEN'] }, web_call: { headers: ['Cookie'] } },
  });
});

it('records failures, and neither reads nor dry runs', async () => {
  await call('JobService/CancelJob', { instance_id: 'i' }, { error: new LtsError('NOT_FOUND', 'no') });
  await call('JobService/CancelJobs', { node_group: 'g', dry_run: true });
  await call('AdminService/ListQueues', { node_group: 'g' });
  expect(rows).toEqual([expect.objectContaining({ target: 'i', reason: 'NOT_FOUND', message: 'no' })]);
});

it('bounds the records of changes that their handler refuses', async () => {
  const error = new LtsError('NOT_PERMITTED', 'no');
  for (let i = 0; i < 50; i++)
    await call('ScheduleService/TriggerSchedule', { node_group: 'g', task_id: 't' }, { error });
  await trail.saveCounts(Number.POSITIVE_INFINITY);
  expect(rows.map(({ jobs }) => jobs)).toEqual([...Array<number>(20).fill(0), 30]);
});

it('names the person behind a gateway, and believes nobody else', async () => {
  await call('AdminService/DrainNode', { node_id: 'n' }, { roles: ['administer'], for: 'ben' });
  await call('AdminService/DrainNode', { node_id: 'n' }, { roles: ['operate', 'administer:g'], for: 'ben' });
  expect(rows.map(({ caller, via, address }) => [caller, via, address])).toEqual([
    ['ben', 'anna', '10.0.0.9:7'],
    ['anna', '', '10.0.0.1:5'],
  ]);
});

it('counts submitted jobs by caller and minute', async () => {
  const submit = (jobs: number): Promise<void> => call('JobService/SubmitJobs', { jobs: Array.from({ length: jobs }) });
  const start = clock.now() - (clock.now() % 60_000);
  await clock.advance(60_000 - (clock.now() - start));
  await submit(3);
  await submit(4);
  await trail.saveCounts();
  expect(rows).toEqual([]);
  await clock.advance(60_000);
  await submit(1);
  await trail.saveCounts();
  expect(rows).toEqual([
    expect.objectContaining({ method: 'SubmitJobs', caller: 'anna', jobs: 7, at: start + 60_000 }),
  ]);
});
