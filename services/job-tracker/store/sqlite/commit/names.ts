import type { Database } from 'better-sqlite3';
import type { WorkerIdentity } from '../../queue-rows.ts';

/** Interval at which `worker.used_at` is updated, so that a purge sees which workers are in use. */
const touchMs = 86_400_000;

/** Maximum number of worker names in memory. */
const maxWorkers = 10_000;

/**
 * Stores each name once and gives it a small number, which rows hold instead. Used inside transactions. After a
 * rollback the owner clears it, because it may have numbers that were never stored.
 */
export class Names {
  readonly #groups = new Map<string, number>();
  readonly #groupNames = new Map<number, string>();
  readonly #clients = new Map<string, number>();
  readonly #clientNames = new Map<number, string>();
  /** Workers by incarnation, which saves making a key for each attempt. */
  readonly #workers = new Map<string, { nodeId: string; id: number; usedAt: number }>();
  readonly #sql;

  constructor(db: Database) {
    this.#sql = {
      findGroup: db.prepare<[string], number>('SELECT group_id FROM node_group WHERE name = ?').pluck(),
      addGroup: db.prepare('INSERT INTO node_group (name, part) VALUES (?, ?)'),
      groupName: db.prepare<[number], string>('SELECT name FROM node_group WHERE group_id = ?').pluck(),
      findClient: db.prepare<[string], number>('SELECT client_id FROM client_group WHERE name = ?').pluck(),
      addClient: db.prepare('INSERT INTO client_group (name) VALUES (?)'),
      clientName: db.prepare<[number], string>('SELECT name FROM client_group WHERE client_id = ?').pluck(),
      useWorker: db
        .prepare<[string, string, number], number>(
          `INSERT INTO worker (node_id, incarnation, used_at) VALUES (?, ?, ?)
         ON CONFLICT (node_id, incarnation) DO UPDATE SET used_at = max(used_at, excluded.used_at) RETURNING worker_id`,
        )
        .pluck(),
    };
  }

  /** Returns the number of a node group. A new group is stored with its partition. */
  group(name: string, partition: number): number {
    return (
      this.#groups.get(name) ??
      this.#keepGroup(
        this.#sql.findGroup.get(name) ?? Number(this.#sql.addGroup.run(name, partition).lastInsertRowid),
        name,
      )
    );
  }

  /** Returns the number of a node group, or undefined if the group is unknown. */
  knownGroup(name: string): number | undefined {
    const known = this.#groups.get(name) ?? this.#sql.findGroup.get(name);
    return known === undefined ? undefined : this.#keepGroup(known, name);
  }

  groupName(id: number): string {
    const name = this.#groupNames.get(id) ?? this.#sql.groupName.get(id) ?? '';
    this.#keepGroup(id, name);
    return name;
  }

  /** Returns the number of a JobClient group. */
  client(name: string): number {
    let id = this.#clients.get(name);
    if (id !== undefined) return id;
    id = this.#sql.findClient.get(name) ?? Number(this.#sql.addClient.run(name).lastInsertRowid);
    this.#clients.set(name, id);
    this.#clientNames.set(id, name);
    return id;
  }

  clientName(id: number): string {
    let name = this.#clientNames.get(id);
    if (name !== undefined) return name;
    name = this.#sql.clientName.get(id) ?? '';
    this.#clientNames.set(id, name);
    return name;
  }

  /** Returns the number of a worker that gets or ends an attempt at `at`. */
  worker(worker: WorkerIdentity, at: number): number {
    const known = this.#workers.get(worker.incarnation);
    if (known?.nodeId === worker.nodeId && at - known.usedAt < touchMs) return known.id;
    const id = this.#sql.useWorker.get(worker.nodeId, worker.incarnation, at) as number;
    if (this.#workers.size >= maxWorkers) this.#workers.clear();
    this.#workers.set(worker.incarnation, { nodeId: worker.nodeId, id, usedAt: at });
    return id;
  }

  clear(): void {
    for (const map of [this.#groups, this.#groupNames, this.#clients, this.#clientNames, this.#workers]) map.clear();
  }

  #keepGroup(id: number, name: string): number {
    this.#groups.set(name, id);
    this.#groupNames.set(id, name);
    return id;
  }
}
