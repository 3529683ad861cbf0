import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import Database from 'better-sqlite3';
import { encodeJob } from '../../../shared/grpc/codecs/job-codec.ts';
import { StreamWriter } from '../../../shared/grpc/stream-writer.ts';
import { newId } from '../../../shared/ids.ts';
import { checkJob } from '../../../shared/job/check-job.ts';
import { type Logger, silentLogger } from '../../../shared/log/logger.ts';
import { version } from '../../../shared/version.ts';
import { LocalRegistry } from '../../../shared/registry/registries/local.ts';
import { systemClock } from '../../../shared/time/clock.ts';
import { reusedThreads } from '../../conformance/store/sqlite/reused-threads.ts';
import { eventually } from '../../kit/eventually.ts';
import { VirtualClock } from '../../kit/virtual-clock.ts';
import type { Worker } from '../../../services/job-tracker/core/dispatch/worker.ts';
import { type RawWorkResponse, WorkerSession } from '../../../services/job-tracker/core/dispatch/worker-session.ts';
import type { QueueStore } from '../../../services/job-tracker/store/queue-store.ts';
import { createSqliteStore } from '../../../services/job-tracker/store/sqlite/sqlite-store.ts';
import { clusterStatus } from '../../../services/job-tracker/operations/status/cluster-status.ts';
import { Tracker } from '../../../services/job-tracker/tracker.ts';
import type { TrackerDeps } from '../../../services/job-tracker/wire-tracker.ts';

/** Attempts of a worker by instance id. */
type Has = Map<string, number>;

/** A worker that accepts tasks, and forgets or ends them as the test asks. */
export class FakeWorker {
  readonly has: Has = new Map();
  /** Ids of all received tasks, including repeated ones. */
  readonly got: string[] = [];
  /** The scheduled time of each received task. */
  readonly times = new Map<string, unknown>();
  /** Ids of the runs that were asked to list their parts, once for each time. */
  readonly woken: string[] = [];
  readonly session: WorkerSession;
  readonly worker: Worker;
  readonly incarnation = newId();
  readonly #parts: TrackerDeps;
  readonly #clock: VirtualClock;
  #sequence = 0;

  constructor(parts: TrackerDeps, clock: VirtualClock, group: string, slots: number, types: string[] = []) {
    this.#parts = parts;
    this.#clock = clock;
    const stream = {
      write: (frame: RawWorkResponse) => (setImmediate(() => this.#take(frame)), true),
      once: () => undefined,
    };
    const writer = new StreamWriter<RawWorkResponse>(stream, { onStall: () => undefined, clock });
    this.session = new WorkerSession(
      { writer, end: () => undefined, room: () => undefined, read: () => undefined },
      clock.monotonic(),
    );
    const hello = {
      node_id: `w-${this.incarnation}`,
      incarnation: this.incarnation,
      node_group: group,
      tags: [],
      type_rules: [],
      resources: {},
      release: '',
      types,
      shards: true,
      workflows: true,
      acks_in_tasks: false,
      takes_ahead: false,
      cut_types: [],
      coordinator: null,
      is_new: false,
      kept_endings: false,
      shards_only: false,
      known_epochs: [],
      work_threads: slots,
      host: '',
      pid: 0,
      version: '',
      predecessors: [],
      master_token: 0,
      monotonic: 0,
    };
    this.worker = parts.directory.open(hello, 'peer', this.session);
    parts.directory.slots(this.worker, slots);
  }

  /** Ends these attempts, and grants their slots again. */
  finish(
    ids: readonly string[],
    outcome: 'SUCCESS' | 'FAILED' | 'LATER' | 'EXCEPTION' | 'INTERRUPTED' | 'CANCELLED' = 'SUCCESS',
  ): void {
    const results = ids.map((id) => ({
      instance_id: id,
      attempt: this.has.get(id) ?? 0,
      incarnation: this.incarnation,
      outcome: `ATTEMPT_OUTCOME_${outcome}` as const,
      message: '',
      truncated: false,
      logs: [],
      retry_at: 0,
      started_at: 1,
      ended_at: 2,
    }));
    for (const id of ids) this.has.delete(id);
    this.#parts.results.take(this.worker, this.session, {
      sequence: ++this.#sequence,
      results,
      predecessors: [],
      ended: [],
      granted: 0,
    });
    this.#parts.directory.slots(this.worker, this.session.granted + ids.length);
  }

  #take(frame: RawWorkResponse): void {
    this.session.heardAt = this.#clock.monotonic();
    for (const { instance_id: id = '', attempt = 0, scheduled_time: time } of frame.tasks?.tasks ?? []) {
      this.times.set(id, time);
      this.got.push(id);
      this.has.set(id, attempt);
    }
    for (const { parent = '', instance_id: step } of frame.ended_steps?.steps ?? []) if (!step) this.woken.push(parent);
    if (frame.owns === undefined || frame.owns === null) return;
    const held = [...this.has].map(([instance_id, attempt]) => ({
      instance_id,
      attempt,
      finished: false,
      added_parts: false,
    }));
    this.#parts.directory.inventory(this.worker, held, true, Number(frame.owns.question));
  }
}

/** A whole tracker on a real SQLite store with a virtual clock, and a second connection that causes damage. */
export class RepairFixture {
  readonly folder = mkdtempSync(join(tmpdir(), 'lts-repair-'));
  readonly clock = new VirtualClock(systemClock.now());
  readonly store: QueueStore;
  readonly tracker: Tracker;
  /** Connection that changes the store without the tracker. */
  readonly damage: Database.Database;
  readonly lines: [string, Record<string, unknown>][] = [];

  private constructor() {
    const file = join(this.folder, 'queue.db');
    this.store = createSqliteStore({ file, cluster: 'c', partitions: 1, ...reusedThreads });
    const note = (event: string, fields: object = {}): void =>
      void this.lines.push([event, fields as Record<string, unknown>]);
    const log: Logger = { ...silentLogger, warn: note, error: note };
    const config = {
      cluster: 'c',
      partitions: 1,
      grace: 15_000,
      pingInterval: 1_000,
      backlogLimit: 100_000,
      maxParts: 1_000,
      stallAfter: 600_000,
      readyInMemory: 10_000,
      retention: 86_400_000,
      retentionSize: undefined,
      auditRetention: 86_400_000,
      diskReserve: 0,
      sessionTimeout: 3_000,
    };
    this.tracker = new Tracker({
      sendNotice: () => Promise.resolve(),
      config,
      store: this.store,
      registry: new LocalRegistry(undefined, silentLogger),
      spread: false,
      alone: false,
      incarnation: newId(),
      clock: this.clock,
      newId,
      log,
      onFailed: () => undefined,
    });
    this.damage = new Database(file, { timeout: 2_000 });
  }

  get parts(): TrackerDeps {
    return this.tracker.deps;
  }

  static async start(): Promise<RepairFixture> {
    const fixture = new RepairFixture();
    await fixture.parts.ownership.open();
    fixture.tracker.start({
      kind: 'job-tracker',
      nodeId: 't',
      incarnation: newId(),
      nodeGroup: '',
      address: '127.0.0.1:1',
      version,
      startedAt: 0,
    });
    await fixture.until(() => fixture.parts.ownership.serving, 'it owns the partition');
    return fixture;
  }

  /** @param types job types that it runs; default: all */
  worker(slots = 4, group = 'g', types: string[] = []): FakeWorker {
    return new FakeWorker(this.parts, this.clock, group, slots, types);
  }

  /** Submits a job with a new task, and returns its id. */
  async submit(fields: object = {}): Promise<string> {
    const id = newId(this.clock.now());
    const [result] = await this.parts.admission.submit(
      [encodeJob(checkJob({ task_id: id, node_group: 'g', instance_id: id, ...fields }))],
      false,
    );
    if (result?.outcome !== 'SUBMIT_OUTCOME_ACCEPTED') throw new Error(JSON.stringify(result));
    return id;
  }

  /** Lets time pass tick by tick until the condition is true. The store answers in real time. */
  until(condition: () => boolean, what: string, maxTicks = 120): Promise<unknown> {
    let ticks = 0;
    return eventually(
      async () => {
        if (condition()) return true;
        if (ticks++ > maxTicks) return false;
        await this.clock.advance(1_000);
        return condition();
      },
      { what, everyMs: 3 },
    );
  }

  /** Lets this many ticks pass, each with time for the store's answers. */
  async ticks(count: number): Promise<void> {
    for (let tick = 0; tick < count; tick++) {
      await this.clock.advance(1_000);
      await this.store.nextDue(0);
      await this.store.health();
    }
  }

  async repairs(): Promise<Record<string, number>> {
    const { repairs = [] } = await clusterStatus(this.parts);
    return Object.fromEntries(repairs.map(({ kind, count }) => [kind, Number(count)]));
  }

  seqOf(id: string): number {
    return (
      this.damage
        .prepare<[Buffer], number>('SELECT seq FROM instance WHERE id = ?')
        .pluck()
        .get(Buffer.from(id.replaceAll('-', ''), 'hex')) ?? -1
    );
  }

  async stop(): Promise<void> {
    await this.tracker.leave();
    this.damage.close();
    await this.store.close();
    rmSync(this.folder, { recursive: true, force: true });
  }
}
