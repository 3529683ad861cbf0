import type { JobClient, JobInput } from '../../../services/job-client/index.ts';
import type * as WorkerLibrary from '../../../services/task-tracker/index.ts';
import type * as TypeLibrary from '../../../services/task-tracker/job-type.ts';
import type { Records } from './records.ts';
import { importFrom } from './site.ts';

/** The exports of the release under test. */
export type Library = typeof WorkerLibrary & typeof TypeLibrary;

export async function loadLibrary(root: string): Promise<Library> {
  const worker = await importFrom<typeof WorkerLibrary>(root, 'task-tracker/index.js');
  return { ...worker, ...(await importFrom<typeof TypeLibrary>(root, 'task-tracker/job-type.js')) };
}

/** The surroundings of a program's runners. */
export interface Application extends Library {
  records: Records;
  /** Records an effect. */
  act: (effect: string) => Promise<void>;
  /** Address of an HTTP server that answers each request. */
  url: string;
}

/** The surroundings of the code that submits and repairs a program's job. */
export interface Operator extends Library {
  client: JobClient;
  records: Records;
  task: { task_id: string; node_group: string };
  submit: () => Promise<unknown>;
  untilEnd: () => Promise<{ instance_id: string }>;
  untilEffect: (effect: string) => Promise<unknown>;
}

/** An ordinary, correct program. Its name is its task id and its default job type. */
export interface Program {
  /** Runners by type. Types are unique among all programs. */
  runners: (application: Application) => Exclude<WorkerLibrary.Runners, WorkerLibrary.Runner>;
  job?: Partial<JobInput>;
  /** Default: submits the job. */
  operate?: (operator: Operator) => Promise<unknown>;
  /** All effects, in their order. The members of an inner list may come in any order. */
  effects: (string | string[])[];
  /** The effect that is in progress at the deployment, and outlasts the worker's grace time. */
  deployAt: string;
  /** Default SUCCEEDED. */
  state?: 'FAILED';
  /** The only warning that the log of the run may have. */
  warning?: RegExp;
}

export type Programs = Record<string, Program>;
