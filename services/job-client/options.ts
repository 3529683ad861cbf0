import type { LogOption } from '../../shared/log/logger.ts';
import type { OpenTelemetryApi } from '../../shared/trace/open-telemetry.ts';

/** Options of a JobClient. Set `trackers` or `gateway`. */
export interface JobClientOptions {
  /** host:port of JobTrackers. One reachable tracker is enough, because it reports the others. */
  trackers?: readonly string[] | undefined;
  /** host:port of a gateway. All calls then go through it. */
  gateway?: string | undefined;
  /** JobClient group of this client. It receives the results of jobs with `need_feedback` that name no other group. */
  nodeGroup?: string | undefined;
  /**
   * Namespace, such as "test". It is put before each group, so that `shop` means `test:shop`, and lists show only its
   * groups. Default: none.
   */
  namespace?: string | undefined;
  /** Folder of the FailStore, on a local disk. Jobs that no tracker accepts in time are stored there and sent later. */
  dataDir?: string | undefined;
  /**
   * Stable name of this process, unique in its `dataDir`. Default: host name and group, plus a random suffix without a
   * `dataDir`.
   */
  nodeId?: string | undefined;
  /** Folder with the certificates and the token of this process, made by `lts access init` or `lts token create`. Default: plain text. */
  access?: string | undefined;
  /**
   * Timeout of a call in milliseconds, after which it fails or its job is stored locally. Default 3,000; 10,000 with a
   * gateway, which has its own timeout.
   */
  submitTimeout?: number | undefined;
  /** Maximum size of the FailStore in bytes. Default 256 MiB. */
  failStoreSize?: number | undefined;
  /** Logger from `createLogger` or pino, `console`, or false for silence. Default: a process warning for each lasting trouble. */
  log?: LogOption | undefined;
  /** Your `@opentelemetry/api` module. Each submit then has a span, whose trace its jobs continue. Default: no spans. */
  tracing?: OpenTelemetryApi | undefined;
}

export const knownOptions = [
  'trackers',
  'gateway',
  'nodeGroup',
  'namespace',
  'dataDir',
  'nodeId',
  'access',
  'submitTimeout',
  'failStoreSize',
  'log',
  'tracing',
] satisfies (keyof JobClientOptions)[];
