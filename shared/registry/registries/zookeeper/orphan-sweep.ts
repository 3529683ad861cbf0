import type { Timer } from '../../../time/clock.ts';
import type { Connection } from './connection.ts';
import type { Resource, ResourceContext } from './resource.ts';
import { codeOf } from './zk-error.ts';

/** Pause between two sweeps in milliseconds. */
const sweepIntervalMs = 60_000;
/** Maximum nodes of a folder whose owner one sweep reads. The next sweep continues after them. */
const maxNodesPerSweep = 100;

/** The folders and nodes that a sweep checks. */
export interface SweepOptions {
  /** Folders in which this process has made nodes of its session. */
  folders(): Iterable<string>;
  /** Whether the node is still in use. */
  isClaimed(path: string): boolean;
}

/**
 * Removes unclaimed ephemeral nodes of this session. A create whose answer was lost can take effect after its place was
 * given up, and its node would stay for the whole session and might lead an election. Nodes of other sessions and
 * persistent ones are never touched.
 */
export class OrphanSweep implements Resource {
  readonly #context: ResourceContext;
  readonly #options: SweepOptions;
  /** The last name that was read, by folder. */
  readonly #cursors = new Map<string, string>();
  #connection: Connection | undefined;
  #timer: Timer | undefined;

  constructor(context: ResourceContext, options: SweepOptions) {
    this.#context = context;
    this.#options = options;
  }

  attach(connection: Connection | undefined): void {
    this.#connection = connection;
    if (connection === undefined) this.stop();
    else this.#timer ??= this.#next();
  }

  stop(): void {
    this.#timer?.cancel();
    this.#timer = undefined;
  }

  #next(): Timer {
    return this.#context.clock.after(sweepIntervalMs, () => void this.#sweep(), { unref: true });
  }

  async #sweep(): Promise<void> {
    const connection = this.#connection;
    try {
      if (connection !== undefined)
        for (const folder of this.#options.folders()) await this.#sweepFolder(connection, folder);
    } catch (error) {
      if (connection?.open) this.#context.log.warn('registry.failed', { what: 'sweep', error });
    }
    if (this.#timer !== undefined) this.#timer = this.#next();
  }

  async #sweepFolder(connection: Connection, folder: string): Promise<void> {
    const names = (await connection.children(folder)).toSorted();
    const behind = names.filter((name) => name > (this.#cursors.get(folder) ?? ''));
    const asked = behind.slice(0, maxNodesPerSweep);
    this.#cursors.set(folder, asked.length < behind.length ? (asked.at(-1) ?? '') : '');
    for (const name of asked) {
      const path = `${folder}/${name}`;
      if (this.#options.isClaimed(path)) continue;
      const stat = await connection.exists(path);
      if (stat === null || stat.owner !== connection.sessionId || this.#options.isClaimed(path)) continue;
      await connection.remove(path).catch((error: unknown) => {
        if (codeOf(error) !== 'NO_NODE') throw error;
      });
      this.#context.onOrphan(path);
    }
  }
}
