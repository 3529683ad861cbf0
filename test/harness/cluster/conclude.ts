import type { Attempt__Output } from '../../../shared/grpc/generated/lts/v1/Attempt.ts';
import type { Instance__Output } from '../../../shared/grpc/generated/lts/v1/Instance.ts';
import type { Queue__Output } from '../../../shared/grpc/generated/lts/v1/Queue.ts';
import { ZooKeeperRegistry } from '../../../shared/registry/registries/zookeeper/zookeeper-registry.ts';
import { silentLogger } from '../../../shared/log/logger.ts';
import { systemClock } from '../../../shared/time/clock.ts';
import { PostgresRegistry } from '../../../services/job-tracker/store/postgres/registry/postgres-registry.ts';
import { checkHistory, type Violation } from '../../checker/check-history.ts';
import { readHistory, record, resultLength } from '../../checker/history.ts';
import { recordResent } from '../../checker/record-resent.ts';
import { eventually } from '../../kit/eventually.ts';
import type { Admin } from './admin.ts';
import { type Cluster, sessionMs } from './cluster.ts';
import type { Load } from './load.ts';

const readAtOnce = 20;

/**
 * Ends a test of a whole system: stops the load, waits until all jobs have ended, adds the state of the store and the
 * registry to the history, and returns the violated guarantees. `wanted` selects the instances whose attempts are read.
 */
export async function conclude(
  cluster: Cluster,
  load: Load,
  { timeoutMs = 180_000, wanted }: { timeoutMs?: number; wanted?: (instance: Instance__Output) => boolean } = {},
): Promise<Violation[]> {
  await load.stop();
  await cluster.owner();
  await quiet(
    cluster.liveTrackers.map((tracker) => tracker.admin),
    timeoutMs,
  );
  // On a busy machine a session may expire during the reading, which records nothing before its end.
  await eventually(async () => recordStored(cluster.history, (await cluster.owner()).admin, wanted).then(() => true));
  if (cluster.registry !== undefined)
    await recordElection(cluster.history, cluster.registry, cluster.liveTrackers.length);
  for (const { output } of cluster.trackers.flatMap(({ processes }) => processes))
    recordResent(output, cluster.history);
  const events = readHistory(cluster.history);
  if (!events.some(({ kind }) => kind === 'acked') || !events.some(({ kind }) => kind === 'stored'))
    throw new Error('the history is empty: it proves nothing');
  return checkHistory(events);
}

/** A tracker that owns nothing has no queues. */
async function queuesOf(admin: Admin): Promise<Queue__Output[]> {
  return (await admin.cluster()).owned.length === 0 ? [] : admin.queues();
}

/** Waits until all jobs have ended and all results are delivered. */
async function quiet(admins: readonly Admin[], timeoutMs: number): Promise<void> {
  let left = '';
  const done = async (): Promise<boolean> => {
    const busy = (await Promise.all(admins.map(queuesOf)))
      .flat()
      .filter(({ waiting, ready, executing, feedback }) => waiting + ready + executing + feedback > 0);
    left = JSON.stringify(busy);
    return busy.length === 0;
  };
  await eventually(done, { timeoutMs, everyMs: 100, what: 'the queues are empty' }).catch((error: unknown) => {
    throw new Error(`the queues do not get empty: ${left}`, { cause: error });
  });
}

/** Reads every instance, with attempts if they are wanted. */
export async function readStore(
  admin: Admin,
  wanted: (instance: Instance__Output) => boolean = () => true,
): Promise<{ instance: Instance__Output; attempts: Attempt__Output[] }[]> {
  const instances = await admin.instances();
  const all: { instance: Instance__Output; attempts: Attempt__Output[] }[] = [];
  for (let at = 0; at < instances.length; at += readAtOnce) {
    const some = instances.slice(at, at + readAtOnce);
    all.push(
      ...(await Promise.all(
        some.map(async (instance) => ({
          instance,
          attempts: wanted(instance) ? await admin.attempts(instance.instance_id) : [],
        })),
      )),
    );
  }
  return all;
}

/** Returns the earlier attempt whose result the run has, if any: one that has kept it while it waited for parts, or reported it late. */
function authorOfSuccess(result: string, attempts: readonly Attempt__Output[]): number | undefined {
  const kept = attempts.find(
    ({ end_cause: cause, message }) => cause === 'END_CAUSE_OUTCOME_KEPT' && message.endsWith(`\n${result}`),
  );
  if (kept !== undefined || attempts.at(-1)?.started_at !== 0) return kept?.attempt;
  return attempts.findLast(({ late_outcome: late }) => late === 'ATTEMPT_OUTCOME_SUCCESS')?.attempt;
}

/** Records every instance as the store has it. */
export async function recordStored(
  history: string,
  admin: Admin,
  wanted?: (instance: Instance__Output) => boolean,
): Promise<void> {
  for (const { instance, attempts } of await readStore(admin, wanted)) {
    record(history, 'stored', {
      kind: 'stored',
      id: instance.instance_id,
      state: instance.state.replace('INSTANCE_STATE_', ''),
      ...(['map', 'cut'].includes(instance.job?.type ?? '') && instance.state === 'INSTANCE_STATE_FAILED'
        ? { missing: instance.message }
        : {}),
      ...(instance.state === 'INSTANCE_STATE_SUCCEEDED' && {
        success: {
          attempt: authorOfSuccess(instance.message, attempts) ?? instance.attempt,
          result: instance.message.slice(0, resultLength),
        },
      }),
      attempts: attempts.map(({ attempt, fencing_token: fence, outcome }) => ({
        attempt,
        fence,
        outcome: outcome.replace('ATTEMPT_OUTCOME_', ''),
      })),
    });
  }
}

/**
 * Records the queue of the election as soon as it has one place for each live tracker, or as it is after the time
 * limit.
 *
 * @param connect the ZooKeeper servers, or the URL of the PostgreSQL that is the registry
 */
export async function recordElection(history: string, connect: string, trackers: number): Promise<void> {
  const options = { sessionTimeoutMs: sessionMs, log: silentLogger, clock: systemClock };
  const registry = connect.startsWith('postgres://')
    ? new PostgresRegistry({ url: connect, pooled: false, who: 'test', ...options })
    : new ZooKeeperRegistry({ connect, cluster: 'default', ...options });
  await registry.start();
  let nodes = -1;
  const clean = async (): Promise<boolean> =>
    (nodes = (await registry.electionNodes('job-tracker')).length) === trackers;
  await eventually(clean, { everyMs: 100 }).catch(() => false);
  await registry.close();
  record(history, 'election', { kind: 'election', nodes, trackers });
}
