// With `declaration: true`, the compiler must find a name for each of these types.
import { type JobClient, outboxRow } from 'light-task-scheduler/client';
import type { Scheduler } from 'light-task-scheduler/embedded';
import { jobType } from 'light-task-scheduler/job-type';
import { runOnce, testScheduler } from 'light-task-scheduler/testing';
import { durable, type DurableContext, type RunnerContext, type TaskTracker } from 'light-task-scheduler/worker';
import { z } from 'zod';

/** Spells out the parameters and the result of each method, and the type of each other member. */
declare function membersOf<T>(value?: T): {
  [Name in keyof T]: T[Name] extends (...args: infer Args) => infer Result ? [Args, Awaited<Result>] : T[Name];
}[keyof T];
declare const client: JobClient;

export const plain = jobType({ type: 'plain', node_group: 'shop' });
export const typed = jobType({ type: 'typed', node_group: 'shop', payload: z.number(), result: z.string() });
export const jobs = [plain.job({}), typed.job(1), typed.step(1)] as const;
export const changed = { ...typed.job(1), priority: 1 };
export const result: Promise<{ result: string }> = client.run(changed);
export const run = { ...(await client.run(typed.job(1))) };
export const members = [
  membersOf(client),
  membersOf(client.schedules),
  membersOf(client.limits),
  membersOf(client.workflows),
  membersOf(typed),
  membersOf({ durable, jobType, runOnce, outboxRow, testScheduler }),
  membersOf(await testScheduler()),
  membersOf<Scheduler>(),
  membersOf<TaskTracker>(),
  membersOf<RunnerContext>(),
  membersOf<DurableContext>(),
] as const;
