/* The headings of help texts in their order, with the commands or the keys of options below each. */
import { builtInOptions } from '../job-input/built-in-options.ts';
import { firingOptions, placementOptions, shardingOptions } from '../job-input/submit-options.ts';

/** The last match takes precedence, so the first heading can have all the rest. */
export type Headings = Readonly<Record<string, RegExp>>;

/** Returns the heading of a command or of the key of an option. */
export function headingOf(key: string, headings: Headings): string | undefined {
  return Object.entries(headings).findLast(([, pattern]) => pattern.test(key))?.[0];
}

const oneOf = (...patterns: string[]): RegExp => new RegExp(`^(?:${patterns.join('|')})$`);

export const commandHeadings: Headings = {
  Services: oneOf('standalone|job-client|job-tracker|task-tracker|agent|relay|xxl-bridge|console|test-server|config'),
  Jobs: oneOf('job|workflow|step|queue|key|failure|type|handler|outbox'),
  'Schedules and files': oneOf('schedule|calendar|apply|export|import'),
  Alerts: oneOf('problem|alert|channel|silence'),
  Cluster: oneOf('cluster|node|store|failstore|feedback'),
  Access: oneOf('access|token|user|login|audit'),
};

const connection = { 'Connection and output': oneOf('target|access|namespace|timeout|output|help') };

export const clientHeadings: Headings = { Options: /./, ...connection };

export const retryHeadings: Headings = {
  Options: /./,
  Filters: oneOf('taskId|group|type|state|cause|worker|ended.*|all|limit|skipRepaired'),
  'Work to keep': oneOf('fromStart|onlyFailed|force|nothingUndone|.*Step'),
  ...connection,
};

const everyday = oneOf('taskId|group|type|payload|json|delay|maxRetryTimes|cron|wait');

/** Matches like `oneOf`, but leaves the everyday options to their own heading. */
const rest = (...patterns: string[]): RegExp => new RegExp(`(?!${everyday.source})${oneOf(...patterns).source}`);

export const jobHeadings: Headings = {
  Everyday: everyday,
  Job: rest('.*'),
  Duplicates: oneOf('replace|ignoreOnExist|maxDebounce|failOnDuplicate|requestId|instanceId'),
  'Retries and timeouts': oneOf('retry.*|timeoutRun|startWithin|onWorkerLoss|maxLost'),
  Result: oneOf('waitTimeout|needFeedback|submitGroup'),
  Schedule: rest(...Object.keys(firingOptions), 'follow.*'),
  Placement: oneOf(...Object.keys(placementOptions)),
  'Shards and streams': oneOf(...Object.keys(shardingOptions), 'stream.*'),
  'Scripts and calls': oneOf(...Object.keys(builtInOptions), '(?:un)?set(?:Env|Header)'),
  ...connection,
};

export const serviceHeadings: Headings = {
  Options: /./,
  Network: oneOf('.*[lL]isten|.*[aA]dvertise|target|trackers|gateway|basePath|allowedHosts|trustedProxies|reflection'),
  Cluster: oneOf('cluster|registry|zookeeper.*|sessionTimeout|partitions'),
  Storage: oneOf(
    'store|dataDir|disk.*|postgres.*|requireSyncReplica|acceptOff|.*[rR]etention.*|lockWait|failStoreSize',
  ),
  Outbox: oneOf('outbox.*'),
  'Limits and timeouts': oneOf(
    'backlogLimit|maxParts|readyInMemory|caller.*',
    'lostAfter|shutdownGrace|stopWait|answerWait|maxBlocked|pingInterval|submitTimeout',
  ),
  'Scripts and calls': oneOf('allow[A-Z].*|connections|archiveCacheSize|enforceMemory|enforceCpu'),
  'Workflows of other workers': oneOf('coordinate|maxCoordinated|crossGroupSteps|cut'),
  Security: oneOf('access|acceptPlainText|requireCertificate|insecure|secrets|tokenFile'),
  Monitoring: oneOf('logLevel|logLines|metrics.*|probeListen|stallAfter|consoleUrl|channel.*'),
};
