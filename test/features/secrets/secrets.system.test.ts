import { execFileSync } from 'node:child_process';
import { existsSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { type Instance, JobClient, type NewJob } from '../../../services/job-client/index.ts';
import { TaskTracker, type TaskTrackerOptions } from '../../../services/task-tracker/index.ts';
import { echoMethod, type EchoServers, startEchoServers } from '../../kit/echo-servers.ts';
import { eventually } from '../../kit/eventually.ts';
import { lts } from '../../kit/lts.ts';
import { type Postgres, postgresPrograms, startPostgres } from '../../kit/postgres.ts';
import { ServiceProcess } from '../../kit/service-process.ts';
import { storesFor } from '../../kit/sized.ts';

// System parts: none.

/*
 * A secret goes through every kind of job, to programs and servers that repeat it. The last test then looks for it in all
 * that the services have stored or printed.
 */

/** The part of the secret that no escaping changes. */
const marker = 'Mk7f3a9c1e5b2d8046';
const value = `${marker}/+"&`;
/** A text that jobs show openly, so the search has something to find. */
const control = 'Ct0a1b2c3d4e5f6789';

/** Whether the bytes have a text as it is, in UTF-16, in hex, or in base64 at any alignment. */
function has(bytes: Buffer, text: string): boolean {
  const inBase64 = [0, 1, 2].map((skipped) => btoa(text.slice(skipped, skipped + 15)));
  const forms = [text, Buffer.from(text, 'utf16le'), Buffer.from(text).toString('hex'), ...inBase64];
  return forms.some((form) => bytes.includes(form));
}

const reference = '{{secret.pay}}';
const script = (text: string): Partial<NewJob> => ({
  secrets: ['pay'],
  script: { program: 'sh', text, environment: { PAY: reference } },
});
/** Succeeds only with the real value. */
const telling = script(`test \${#PAY} = ${value.length} && echo "${control} $PAY"`);
const told = `${control} ***`;

describe.each(storesFor('sqlite'))('secrets on %s', (store) => {
  const folder = mkdtempSync(join(tmpdir(), 'lts-secrets-'));
  const data = join(folder, 'data');
  const save = (name: string, text: string): string => {
    writeFileSync(join(folder, name), text);
    return join(folder, name);
  };
  const secrets = save('secrets.yaml', 'pay: { file: pay.txt, targets: [127.0.0.1], programs: [sh] }');
  const workers: TaskTracker[] = [];
  let echo: EchoServers;
  let postgres: Postgres | undefined;
  let services: ServiceProcess;
  let agent: ServiceProcess;
  let client: JobClient;
  let [gateway, tracker] = ['', ''];

  async function startWorker(nodeId: string, options: Partial<TaskTrackerOptions>): Promise<void> {
    const runners: TaskTrackerOptions['runners'] = {
      map: async ({ runParts }) => {
        for await (const { result } of (await runParts('parts', [{ ...telling, name: 'telling' }])).results())
          return result;
        return undefined;
      },
    };
    const own = { trackers: [tracker], nodeGroup: 'demo', nodeId, dataDir: join(data, nodeId) };
    const worker = new TaskTracker({ ...own, runners, allow: { programs: ['sh'] }, ...options });
    workers.push(worker);
    await worker.start();
    await worker.connected;
  }

  beforeAll(async () => {
    save('pay.txt', `${value}\n`);
    echo = await startEchoServers();
    postgres = store === 'postgres' ? await startPostgres() : undefined;
    const ofWorker = ['--secrets', secrets, '--allow-programs', 'sh', '--allow-targets', '127.0.0.1'];
    const env = { LTS_LOG_LEVEL: 'debug', LTS_DATA_DIR: data };
    const addresses = ['--listen', '127.0.0.1:0', '--tracker-listen', '127.0.0.1:0', '--console-listen', 'none'];
    const stored = postgres ? ['--store', 'postgres', '--postgres-url', postgres.url] : [];
    services = new ServiceProcess(['standalone', ...addresses, ...stored, ...ofWorker], env);
    gateway = await services.address();
    tracker = await eventually(() => /job tracker \(workers\) +(\S+)\n/.exec(services.output)?.[1]);
    agent = new ServiceProcess(['agent', '--group', 'far', '--trackers', tracker, ...ofWorker], env);
    client = new JobClient({ gateway, nodeGroup: 'tests', submitTimeout: 120_000 });
    await Promise.all([startWorker('with', { secrets }), startWorker('without', {})]);
  });
  afterAll(async () => {
    await Promise.all([client.close(), ...workers.map((worker) => worker.drain(0))]);
    for (const each of [agent, services]) each.kill();
    await Promise.all([agent.exited(), services.exited(), postgres?.stop()]);
    echo.stop();
    rmSync(folder, { recursive: true, force: true });
  });

  async function command(...words: string[]): Promise<string> {
    const { out, err } = await lts([...words, '--target', gateway]);
    return out + err;
  }

  let tasks = 0;
  async function submit(job: Partial<NewJob>): Promise<string> {
    return (await client.submit({ task_id: `t${++tasks}`, node_group: 'demo', ...job })).instance_id;
  }

  function ended(id: string): Promise<Instance> {
    const check = async (): Promise<Instance | false> => {
      const run = await client.get({ instance_id: id });
      return run.ended_at > 0 && run;
    };
    return eventually(check, { what: `run ${id} has ended`, everyMs: 50 });
  }

  async function run(job: Partial<NewJob>): Promise<string> {
    const { state, message } = await ended(await submit({ need_feedback: true, ...job }));
    return `${state.replace('INSTANCE_STATE_', '')} ${message}`;
  }

  it('go through scripts, web calls and gRPC calls that repeat them', async () => {
    const web = (path: string, max_redirects = 0): Partial<NewJob> => ({
      secrets: ['pay'],
      web_call: { url: `http://${echo.web}${path}&a=${reference}`, headers: { 'X-A': reference }, max_redirects },
    });
    const grpc = (taskId: string): Partial<NewJob> => ({
      secrets: ['pay'],
      grpc_call: { address: echo.grpc, method: echoMethod, plain_text: true, metadata: { a: `Bearer ${reference}` } },
      payload: JSON.stringify({ taskId }),
    });
    const loud = 'set -x; env; echo "$PAY" >&2; echo "$PAY" | base64; echo "user:$PAY" | base64';
    const succeeding = [script(`${loud}; echo "$PAY"`), web(`/200/${reference}?`), web('/302?', 1), grpc('ok')];
    const failing = [
      ...[1, 65, 75].map((code) => script(`${loud}; exit ${code}`)),
      ...['/404?', '/500?', '/503?', '/302?'].map((path) => web(path)),
      web('/302?to=ftp://shop.example/', 1),
      ...['NOT_FOUND', 'UNAVAILABLE'].map(grpc),
    ];
    expect(await Promise.all([...succeeding, ...failing].map(run))).toEqual([
      ...succeeding.map(() => expect.stringMatching(/^SUCCEEDED .*\*\*\*/s)),
      ...failing.map(() => expect.stringMatching(/^FAILED .*\*\*\*/s)),
    ]);
    expect(echo.received).toEqual(Array.from({ length: 11 }, () => expect.stringContaining(marker)));
  });

  it('reach shards, a broadcast, parts and steps, on the workers that have them', async () => {
    const steps = [
      { name: 'near', job: telling },
      { name: 'far', job: { ...telling, node_group: 'far' }, after: 'near' },
      { name: 'shards', job: { ...telling, sharding: { count: 2 } } },
      { name: 'inner', job: { workflow: { steps: [{ name: 'a', job: telling }] } } },
    ];
    expect(
      await Promise.all([
        run({ ...telling, sharding: { count: 6 } }),
        run({ ...telling, sharding: { count: 6, allocation: 'AVERAGE' } }),
        run({ ...telling, sharding: { broadcast: true } }),
        run({ type: 'map' }),
        run({ workflow: { steps } }),
      ]),
    ).toEqual([
      'SUCCEEDED 6 of 6 shards succeeded',
      'SUCCEEDED 6 of 6 shards succeeded',
      'SUCCEEDED 2 of 2 shards succeeded',
      `SUCCEEDED ${told}`,
      'SUCCEEDED 4 of 4 steps succeeded',
    ]);
  });

  it('are read anew for each attempt, and for a job that is run again', async () => {
    const rotated = `${marker}-rotated`;
    const rotating = script(
      `test \${#PAY} = ${rotated.length} || { echo "$PAY"; echo "\${PAY%/*}-rotated" > ${folder}/pay.txt; exit 1; }; echo "$PAY"`,
    );
    const id = await submit({ ...rotating, max_retry_times: 1, retry_policy: { delay: 1 } });
    expect(await ended(id)).toMatchObject({ state: 'INSTANCE_STATE_SUCCEEDED', attempt: 2, message: '***' });
    const failed = await ended(await submit(telling));
    expect(failed.state).toBe('INSTANCE_STATE_FAILED');
    save('pay.txt', value);
    const { jobs } = await client.retry({ instance_id: failed.instance_id, node_group: 'demo' });
    expect((await ended(jobs[0]?.new_instance_id ?? '')).message).toBe(told);
  });

  it('stay references in a schedule, which is exported, applied anew and changed', async () => {
    const task = ['--task-id', 'nightly', '--group', 'demo'];
    const call = ['--url', `http://${echo.web}/200`, '--header', `Authorization: Bearer ${reference}`];
    await command('job', 'submit', ...task, '--cron', '0 3 1 1 *', '--secret', 'pay', ...call);
    const exported = async () => (await lts(['export', '--group', 'demo', '--target', gateway])).out;
    const file = save('export.yaml', await exported());
    expect(readFileSync(file, 'utf8')).toContain(`Bearer ${reference}`);
    expect(await command('apply', file)).toMatch(/is as the files say/);
    await command('schedule', 'delete', ...task);
    expect(await command('apply', file)).toMatch(/created/i);
    await command('schedule', 'update', ...task, '--set-header', `X-A: a=${reference}`);
    expect(await command('apply', save('again.yaml', await exported()))).toMatch(/is as the files say/);
    expect(await command('schedule', 'update', ...task, '--secret', 'other')).toContain('secrets lacks pay');
    await command('schedule', 'trigger', ...task);
    await eventually(() => echo.received.at(-1)?.includes(`"x-a":"a=${marker}`));
    expect(echo.received.at(-1)).toContain(`"authorization":"Bearer ${marker}`);
  });

  it('make a job wait for a worker that has them, and say so', async () => {
    const id = await submit({ secrets: ['tax'], script: { program: 'sh', environment: { A: '{{secret.tax}}' } } });
    expect(await command('job', 'explain', id)).toContain('has the secret tax; add it to the file of --secrets');
  });

  it('are in no list, export, audit, log, store or FailStore afterwards', async () => {
    const lists = [['export'], ['audit', 'export'], ['job', 'list', '--limit', '1000', '-o', 'json']];
    const printed = await Promise.all(lists.map((words) => command(...words)));
    expect(printed).toEqual(['nightly', 'nightly', told].map((text) => expect.stringContaining(text)));
    // This result finds no tracker, so the agent stores it.
    const [begun, go] = [join(folder, 'begun'), join(folder, 'go')];
    await submit({
      ...script(`touch ${begun}; until test -e ${go}; do sleep 0.05; done; echo "${control} $PAY"`),
      node_group: 'far',
    });
    await eventually(() => existsSync(begun));
    // A kill leaves the write-ahead log, which also has what was overwritten.
    services.kill();
    await services.exited();
    save('go', '');
    await agent.stop();
    const places = new Map<string, Buffer>([
      ['printed', Buffer.from(printed.join())],
      ['logs', Buffer.from(services.output + agent.output)],
    ]);
    if (postgres)
      places.set('dump', execFileSync(join(postgresPrograms(), 'pg_dump'), [postgres.url], { maxBuffer: 1e9 }));
    for (const entry of readdirSync(data, { recursive: true, withFileTypes: true }))
      if (entry.isFile())
        places.set(join(entry.parentPath, entry.name), readFileSync(join(entry.parentPath, entry.name)));
    const placesOf = (text: string): string[] => [...places].flatMap(([name, bytes]) => (has(bytes, text) ? name : []));
    expect(placesOf(control)).toEqual(
      expect.arrayContaining([/^dump|queue\.db/, /far\/.*entries\.db/].map((name) => expect.stringMatching(name))),
    );
    expect(placesOf(marker)).toEqual([]);
  });
});
