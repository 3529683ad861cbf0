import type { ServerKind } from './server.ts';
import type { Stage } from './stage.ts';

/** Optional features of a library. The head of `suite.ts` has the actions that belong to them. */
export type Ability =
  | 'outcomes'
  | 'checkpoints'
  | 'inputs'
  | 'logs'
  | 'parts'
  | 'periods'
  | 'tls'
  | 'submit'
  | 'json-jobs'
  | 'names'
  | 'batches'
  | 'submit-many'
  | 'waits'
  | 'feeds'
  /** Has the job types and actions of `option-cases.ts` and `operate-cases.ts`. */
  | 'operates'
  /** Has typed jobs, whose payload the library reads. */
  | 'typed'
  /** Has the job type `steps` of `step-script.ts`. */
  | 'durable'
  /** Its steps can have a time limit. */
  | 'step-timeouts'
  /** Runs several jobs at once. */
  | 'slots'
  /** Stops its runners after the grace time, and gives their jobs back. */
  | 'grace'
  /** Lets its jobs run on while the only server is down. */
  | 'restarts'
  /** Has `markDone`. */
  | 'mark-done'
  /** Frees the slot of a runner that ignores a stop. */
  | 'abandons'
  /** Kills such a runner, with its child processes. */
  | 'kills';

/** A library under test. */
export interface Library {
  name: string;
  /** Returns the command line of the test program. It is called after the `beforeAll` hooks of the file. */
  program: () => readonly string[];
  /** Environment variables besides PATH and LC_ALL=C. */
  env?: Record<string, string>;
  transport: 'json' | 'grpc' | 'stream';
  abilities: readonly Ability[];
}

/** Options of a case that has a worker of its own. */
export interface Setup {
  slots?: number;
  lease?: number;
  grace?: number;
  hasProxy?: boolean;
  /** Whether a library with the transport `stream` connects to the gateway, and not to the tracker. */
  usesGateway?: boolean;
  /** Whether the worker reaches the server by a host name, which `Stage.hostName` can take away. */
  hasHostName?: boolean;
  /** Whether the case starts the worker itself. */
  startsWorkerLater?: boolean;
  /** Gives the case a server of its own. */
  server?: ServerKind;
}

/** One case of the suite. */
export interface Case {
  name: string;
  needs?: readonly Ability[];
  /** Whether only the long tests run it. */
  isLong?: boolean;
  /** Cases without it share one worker, so their task ids must differ. */
  setup?: Setup;
  play: (stage: Stage) => Promise<void>;
}
