import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type { ServiceProcess } from '../kit/service-process.ts';
import { briefMs, further, jobs, keptByGateway, lostAndMissed, schedules } from './scenario-jobs.ts';
import { kill, type Printed, type Services } from './services.ts';

/** Commands whose output later releases must reproduce. */
const readings = [
  'job list --limit 1000',
  'schedule list',
  'queue list',
  'feedback list',
  ...['succeeded', 'failed', 'cancelling', 'bytes'].map((task) => `job get --group work --task-id ${task}`),
  ...['succeeded', 'discards'].map((task) => `job logs --group work --task-id ${task}`),
  ...['over', 'cron-deleted'].map((task) => `schedule get --group work --task-id ${task}`),
];

/** Fills a store with jobs in every state and schedules of every kind. Returns the final output of each command. */
export async function playBasics(services: Services): Promise<Printed> {
  await loseAndMiss(services, await services.startTracker('--lost-after 500ms'));
  const tracker = await services.startTracker('--lost-after 10m');
  const worker = services.startWorker('work');
  await fill(services);
  // A paused worker does not confirm the cancel.
  worker.pause();
  await services.run('job cancel --group work --task-id cancelling');
  const printed = await services.printAll(readings);
  const again = await services.printAll(readings.slice(0, 2));
  for (const [command, output] of Object.entries(again))
    if (JSON.stringify(output) !== JSON.stringify(printed[command]))
      throw new Error(`lts ${command} has changed while it was read: run it again`);
  await kill(tracker);
  return { ...printed, ...(await keepOnDisks(services, worker)) };
}

async function loseAndMiss(services: Services, tracker: ServiceProcess): Promise<void> {
  const worker = services.startWorker('lossy');
  await services.submit(lostAndMissed);
  await services.until('one runs', (count) => count('lost', 'EXECUTING') === 1);
  await kill(worker);
  await services.until('its worker is lost', (count) => count('lost', 'LOST') === 1);
  await kill(tracker);
  // Waits for all times of the schedule.
  await sleep(3_500);
}

async function fill(services: Services): Promise<void> {
  await services.until('times are missed', (count) => count('missed', 'MISSED') > 0);
  await services.run('schedule delete --group nobody --task-id missed');
  await services.submit(jobs());
  await sleep(briefMs);
  await services.until(
    'each job is where it shall be',
    (count) =>
      ['executing', 'result-kept', 'cancelling'].every((task) => count(task, 'EXECUTING') === 1) &&
      ['retried-later', 'retried-by-a-list'].every((task) => count(task, 'WAITING') === 1) &&
      count('failed', 'FAILED') === 1 &&
      count('over', 'SUCCEEDED') === 2 &&
      ['discards', 'queues'].every((task) => count(task, 'DISCARDED') > 0 && count(task, 'EXECUTING') === 1) &&
      count('queues', 'WAITING') === 1 &&
      count('covers', 'CANCELLED') > 1,
  );
  await services.run('queue limit idle --max-running 1 --starts-per-second 2.5');
  await services.run('queue limit held --max-running 0 --backlog 1000');
  await services.submit(further);
  await services.run('job cancel --group work --task-id cancelled');
  await services.submit(schedules);
  await services.run('schedule suspend --group work --task-id cron-suspended');
  await services.run('schedule delete --group work --task-id cron-deleted');
  await services.until('the first fire', (count) => count('repeat-begun', 'SUCCEEDED') === 1);
}

/** Lets a worker end a run and a gateway accept jobs without a tracker. */
async function keepOnDisks(services: Services, worker: ServiceProcess): Promise<Printed> {
  worker.resume();
  writeFileSync(join(services.options.gates, 'result-kept'), '');
  const options = `--listen 127.0.0.1:0 --node-id gateway-1 --trackers ${services.target} --submit-timeout 100ms`;
  const gateway = services.start(`job-client ${options}`);
  services.target = await gateway.address();
  await services.submit(keptByGateway);
  // A worker stores results after a second without an ack.
  await sleep(3_000);
  await kill(worker);
  return services.printAll(['failstore list']);
}
