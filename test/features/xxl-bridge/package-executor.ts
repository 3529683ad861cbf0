import { appendFileSync, existsSync } from 'node:fs';
import type { Server } from 'node:http';
import { createRequire } from 'node:module';
import { setTimeout as sleep } from 'node:timers/promises';
import { createXxlJobExecutor, type JobHandler } from 'xxl-job';

// An application with the package xxl-job, as its README shows it. It notes the course of its runs in the file `events`.

const [admin = '', app = '', port = '', accessToken = ''] = process.argv.slice(2);
const note = (...words: unknown[]): void => appendFileSync('events', `${words.join(' ')}\n`);

const handlers: Record<string, JobHandler> = {
  echo: async (log, { jobId, broadcastIndex, broadcastTotal }, params: string) => {
    log.info(`got ${params}`);
    note('echo', params, `${broadcastIndex}/${broadcastTotal}`);
    return { params, jobId, port: Number(port) };
  },
  fail: () => Promise.reject(new Error('the ledger is closed')),
  /** Logs numbered lines until the file of its parameter exists, or it is killed. */
  hold: async (log, { isKill }, gate: string) => {
    note('begun', gate);
    let lines = 0;
    while (!existsSync(gate) && !isKill()) {
      if (lines < 500) log.info(`line ${++lines}`);
      await sleep(100);
    }
    note(isKill() ? 'killed' : 'ended', gate);
    return lines;
  },
};

// The package does not catch a failed call to its admin.
process.on('unhandledRejection', (error) => note('unhandled', String(error).split('\n')[0]));

type Express = { (): { use(handler: unknown): void; listen(...args: unknown[]): Server }; json(): unknown };
const express = createRequire(createRequire(import.meta.url).resolve('xxl-job'))('express') as Express;
const server = express();
server.use(express.json());
server.listen(Number(port), '127.0.0.1', () => {
  const executor = createXxlJobExecutor({
    app: server as never,
    jobHandlers: new Map(Object.entries(handlers)),
    accessToken,
    logStorage: 'local',
    baseUrl: `http://127.0.0.1:${port}`,
    executorKey: app,
    scheduleCenterUrl: `http://${admin}/xxl-job-admin`,
  });
  void executor.initialization();
  process.on('SIGTERM', () => void executor.cancel().then(() => process.exit()));
});
