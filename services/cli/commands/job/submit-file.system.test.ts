import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readdirSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Server } from '@grpc/grpc-js';
import { afterAll, beforeAll, beforeEach, describe, expect, it } from 'vitest';
import { contract } from '../../../../shared/grpc/contract.ts';
import type { SubmitJobsRequest__Output } from '../../../../shared/grpc/generated/lts/v1/SubmitJobsRequest.ts';
import { createHandlers } from '../../../../shared/grpc/handlers.ts';
import { createServer, listen, shutDown } from '../../../../shared/grpc/listen.ts';
import { silentLogger } from '../../../../shared/log/logger.ts';
import { packageRoot } from '../../../../shared/package-root.ts';
import { eventually } from '../../../../test/kit/eventually.ts';
import { lts } from '../../../../test/kit/lts.ts';

const folder = mkdtempSync(join(tmpdir(), 'lts-submit-'));
const file = join(folder, 'jobs.csv');
const count = 5_000;
let server: Server;
let target: string;
let taken = 0;
/** Called before each answer. */
let answering: () => unknown;

beforeAll(async () => {
  writeFileSync(file, `task_id,node_group\n${Array.from({ length: count }, (_, i) => `t-${i},g\n`).join('')}`);
  server = createServer();
  server.addService(contract.JobService.service, {
    SubmitJobs: createHandlers(silentLogger).unary(async ({ jobs }: SubmitJobsRequest__Output) => {
      taken += jobs.length;
      await answering();
      return {
        results: jobs.map((job) => ({
          instance_id: job.instance_id,
          outcome: 'SUBMIT_OUTCOME_ACCEPTED' as const,
        })),
      };
    }),
  });
  target = `127.0.0.1:${await listen(server, '127.0.0.1', 0)}`;
});

beforeEach(() => {
  taken = 0;
  answering = () => undefined;
});

afterAll(async () => {
  await shutDown(server, 0);
  rmSync(folder, { recursive: true });
});

const start = (): ReturnType<typeof spawn> =>
  spawn(process.execPath, [join(packageRoot, 'dist/services/cli/main.js'), 'job', 'submit', '--file', file], {
    env: { LTS_TARGET: target },
  });

describe('lts job submit --file', () => {
  it.each([
    ['4.91511E+12', true],
    ['4915110000000', false],
  ])('refuses the task id %s only if a spreadsheet has rounded it', async (taskId, isRefused) => {
    const csv = join(folder, 'accounts.csv');
    writeFileSync(csv, `task_id,node_group\n${taskId},g\n`);
    const { code, err } = await lts(['job', 'submit', '--file', csv], { env: { LTS_TARGET: target } });
    expect([code, err.includes('a spreadsheet has rounded'), taken]).toEqual(isRefused ? [2, true, 0] : [0, false, 1]);
  });

  it('refuses the options of a single job, and sends nothing', async () => {
    const words = ['job', 'submit', '--file', file, '--trigger-time', '+1h', '--replace'];
    expect(await lts(words, { env: { LTS_TARGET: target } })).toMatchObject({
      code: 2,
      err: expect.stringContaining('leave out --trigger-time, --replace'),
    });
    const named = await lts(['job', 'submit', '--file', file, '--group', 'g'], { env: { LTS_TARGET: target } });
    const delayed = await lts(['job', 'submit', '--file', file, '--delay', '1h'], { env: { LTS_TARGET: target } });
    expect([named.code, delayed.code, taken]).toEqual([2, 2, 0]);
  });

  it('sends all jobs even if nobody reads its output any more', async () => {
    const child = start();
    child.stdout?.once('data', () => child.stdout?.destroy());
    const [code] = await once(child, 'exit');
    expect({ code, taken }).toEqual({ code: 0, taken: count });
  });

  it('says after Ctrl+C how many jobs were sent, and in which line the others begin', async () => {
    const child = start();
    let err = '';
    child.stderr?.setEncoding('utf8').on('data', (text: string) => {
      err += text;
    });
    child.stdout?.resume();
    answering = () => {
      answering = () => undefined;
      child.kill('SIGINT');
    };
    const [code] = await once(child, 'close');
    expect(code).toBe(130);
    expect(taken).toBeLessThan(count);
    expect(err).toBe(
      `interrupted: sent ${taken} of ${count} jobs; the others, from line ${taken + 2} on, were not sent\n`,
    );
  });

  it('deletes its copy of the input after Ctrl+C', async () => {
    const copies = mkdtempSync(join(folder, 'copies-'));
    const child = spawn(
      process.execPath,
      [join(packageRoot, 'dist/services/cli/main.js'), 'job', 'submit', '--file', '-'],
      { env: { LTS_TARGET: target, TMPDIR: copies } },
    );
    child.stdin.write('{"task_id":"secret"');
    await eventually(() => {
      const [copy = ''] = readdirSync(copies);
      return statSync(join(copies, copy, 'input'), { throwIfNoEntry: false })?.size === 19;
    });
    child.kill('SIGINT');
    expect((await once(child, 'close'))[0]).toBe(130);
    expect(readdirSync(copies)).toEqual([]);
  });

  it('says that no job was sent when no server is there', async () => {
    expect(await lts(['job', 'submit', '--file', file], { env: { LTS_TARGET: '127.0.0.1:1' } })).toMatchObject({
      code: 5,
      err: expect.stringContaining(`sent 0 of ${count} jobs; the others, from line 2 on, were not sent`),
    });
  });
});
