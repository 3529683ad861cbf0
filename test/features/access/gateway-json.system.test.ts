// System parts: python.
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { type IncomingMessage, request as plainRequest } from 'node:http';
import { request, type RequestOptions } from 'node:https';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { json } from 'node:stream/consumers';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { jobClientSettings } from '../../../services/job-client/config.ts';
import { loadSettings } from '../../../shared/config/load-settings.ts';
import { maxMessageBytes } from '../../../shared/grpc/options.ts';
import { createAccess } from '../../kit/access-folder.ts';
import { eventually } from '../../kit/eventually.ts';
import { lts } from '../../kit/lts.ts';
import { ServiceProcess } from '../../kit/service-process.ts';
import { python } from '../../harness/libraries/programs.ts';

type Reply = Record<string, unknown>;

const folder = mkdtempSync(join(tmpdir(), 'lts-json-'));
const access = join(folder, 'access');
const free = '127.0.0.1:0';
const services: ServiceProcess[] = [];
let url: string;
let target: string;

function start(command: string, ...flags: string[]): ServiceProcess {
  const service = new ServiceProcess([command, '--listen', free, ...flags], { LTS_DATA_DIR: join(folder, command) });
  services.push(service);
  return service;
}

const urlOf = (service: ServiceProcess): Promise<string> =>
  eventually(() => /JSON API +(\S+)\n/.exec(service.output)?.[1]);
const fileOf = (name: string, file: string): string => readFileSync(join(access, name, file), 'utf8').trim();

const as = (name: string): RequestOptions => ({
  ca: fileOf(name, 'ca.crt'),
  cert: fileOf(name, 'tls.crt'),
  key: fileOf(name, 'tls.key'),
  headers: { authorization: `Bearer ${fileOf(name, 'token')}` },
});

async function post(method: string, body: object, options: RequestOptions, origin = url): Promise<Reply> {
  const send = origin.startsWith('https') ? request : plainRequest;
  const response = await new Promise<IncomingMessage>((resolve, reject) => {
    send(`${origin}/lts.v1.${method}`, { ...options, method: 'POST', agent: false }, resolve)
      .setHeader('content-type', Buffer.isBuffer(body) ? 'application/proto' : 'application/json')
      .on('error', reject)
      .end(Buffer.isBuffer(body) ? body : JSON.stringify(body));
  });
  return (await json(response)) as Reply;
}

async function byGrpc(name: string, line: string): Promise<string> {
  const { out, err } = await lts([...line.split(' '), '--target', target, '--access', join(access, name)]);
  return out + err;
}

afterAll(async () => {
  await Promise.all(services.map((service) => service.stop()));
  rmSync(folder, { recursive: true, force: true });
});

describe('the JSON API of a gateway with tokens and client certificates', () => {
  const job = { task_id: 'a', node_group: 'shop', payload_text: 'hi', delay: '1h' };
  let suite: ServiceProcess;

  beforeAll(async () => {
    await createAccess(access, { shop: 'submit:shop', busy: 'submit:shop', py: 'work:py', idle: 'work:idle' });
    const flags = `--http-listen ${free} --tracker-listen ${free} --console-listen none --require-certificate`;
    const limits = '--caller-jobs-per-second 1';
    suite = start('standalone', '--access', access, ...`${flags} ${limits}`.split(' '));
    [target, url] = [await suite.address(), await urlOf(suite)];
  });

  it('gives a caller its own rights, and audits its name and address as over gRPC', async () => {
    expect(await post('JobService/SubmitJob', { job }, as('shop'))).toHaveProperty(
      'result.outcome',
      'SUBMIT_OUTCOME_ACCEPTED',
    );
    expect(await post('JobService/CancelJob', { task_id: 'a', node_group: 'demo' }, as('shop'))).toHaveProperty(
      'reason',
      'NOT_PERMITTED',
    );
    await post('JobService/CancelJob', { task_id: 'a', node_group: 'shop' }, as('shop'));
    await byGrpc('shop', 'job cancel --task-id a --group shop');
    const cancels = await eventually(async () => {
      const { entries = [] } = await post('AdminService/ListAudit', { node_group: 'shop' }, as('admin'));
      const found = (entries as Reply[]).filter(({ method }) => String(method).endsWith('CancelJob'));
      return found.length === 2 && found;
    });
    const entry = { caller: 'shop', gateway: 'gateway', address: expect.stringMatching(/^127\.0\.0\.1:\d+$/) };
    expect(cancels).toMatchObject([entry, entry]);
  });

  it('needs a token in the header, and a certificate', async () => {
    for (const headers of [{}, { cookie: `__Host-lts=${fileOf('admin', 'token')}` }, { authorization: 'Bearer ü' }])
      expect(await post('AdminService/ListQueues', {}, { ...as('admin'), headers })).toHaveProperty(
        'reason',
        'TOKEN_INVALID',
      );
    const withoutCertificate = { ...as('admin'), cert: undefined, key: undefined };
    await expect(post('AdminService/ListQueues', {}, withoutCertificate)).rejects.toThrow(
      /certificate required|hang up|ECONNRESET/,
    );
    expect(await post('AdminService/ListQueues', {}, as('admin'))).toHaveProperty('queues');
  });

  it('shares the limits of the gRPC port', async () => {
    const jobs = Array.from({ length: 500 }, (_, n) => ({ ...job, task_id: `many-${n}` }));
    expect(await post('JobService/SubmitJobs', { jobs }, as('busy'))).toHaveProperty('results.length', 500);
    expect(await post('JobService/SubmitJob', { job }, as('busy'))).toHaveProperty('reason', 'TOO_MANY_CALLS');
    expect(await byGrpc('busy', 'job submit --task-id b --group shop')).toContain('more than 1 jobs per second');
    const { message } = await post('JobService/SubmitJobs', Buffer.alloc(maxMessageBytes + 1), as('admin'));
    expect(message).toContain('the message is larger than');
  });

  it('ends a poll at its timeout, and when its caller leaves', async () => {
    const poll = { node_group: 'idle', types: ['default'], lease: '1h' };
    const headers = { authorization: `Bearer ${fileOf('idle', 'token')}`, 'connect-timeout-ms': '50' };
    expect(
      await post('TaskService/TakeTasks', { ...poll, node_id: 'late' }, { ...as('idle'), headers }),
    ).toHaveProperty('reason', 'DEADLINE_PASSED');
    const left = new AbortController();
    const open = post('TaskService/TakeTasks', { ...poll, node_id: 'left' }, { ...as('idle'), signal: left.signal });
    await suite.says('"worker":"left"');
    left.abort();
    await open.catch(() => undefined);
    await byGrpc('admin', 'job submit --task-id c --group idle');
    expect(await post('TaskService/TakeTasks', { ...poll, node_id: 'next' }, as('idle'))).toHaveProperty(
      'tasks.length',
      1,
    );
  });

  it('lets a Python worker finish its job once while the console is dead for more than a lease', async () => {
    const pages = start('console', '--target', target, '--access', join(access, 'gateway'));
    await pages.address();
    const program = `
import os, sys, time
from light_task_scheduler import Client, Worker
worker = Worker(Client(sys.argv[1], access=sys.argv[2]), "py", processes=1, lease=5)
@worker._runner("default")
def run(task):
    print("effect begun", flush=True)
    while not os.path.exists(sys.argv[3]):
        time.sleep(0.05)
    time.sleep(6)
    print("effect done", flush=True)
worker.run()`;
    const killed = join(folder, 'killed');
    const worker = python('-c', program, url, join(access, 'py'), killed);
    const ended = byGrpc('admin', 'job submit --task-id long --group py --wait');
    await worker.says('effect begun');
    pages.kill();
    await pages.exited();
    writeFileSync(killed, '');
    expect(await ended).toContain('SUCCEEDED');
    expect(worker.output.match(/effect \w+/g)).toEqual(['effect begun', 'effect done']);
  });
});

describe('the JSON API of a gateway without access control', () => {
  it('is off unless set, and serves other machines only with --insecure', () => {
    const load = (env: Record<string, string>): unknown => loadSettings(jobClientSettings, { env }).values.httpListen;
    expect(load({})).toBe('none');
    expect(() => load({ LTS_HTTP_LISTEN: '0.0.0.0:7470' })).toThrow('--insecure');
    expect(load({ LTS_HTTP_LISTEN: '0.0.0.0:7470', LTS_INSECURE: 'true' })).toHaveProperty('port', 7470);
  });

  it('refuses unknown host names and pages of other sites, and has the FailStore', async () => {
    // No tracker answers this gateway, which has no TLS.
    const flags = `--http-listen ${free} --allowed-hosts jobs --trackers ${target} --submit-timeout 50ms`;
    const gateway = start('job-client', ...flags.split(' '));
    const origin = await urlOf(gateway);
    const submit = (headers: Record<string, string>): Promise<Reply> =>
      post('JobService/SubmitJob', { job: { task_id: 'a', node_group: 'g' } }, { headers }, origin);
    expect(await submit({ host: 'other' })).toHaveProperty('reason', 'NOT_PERMITTED');
    expect(await submit({ origin: 'http://other' })).toHaveProperty('reason', 'NOT_PERMITTED');
    expect(await submit({ host: 'jobs:7470' })).toHaveProperty('result.outcome', 'SUBMIT_OUTCOME_STORED_LOCALLY');
    expect(await gateway.stop()).toBe(0);
  });
});
