import { unknownOptions } from '../../../shared/config/unknown-options.ts';
import { LtsError } from '../../../shared/errors/lts-error.ts';
import { newId } from '../../../shared/ids.ts';
import { refuse } from '../../../shared/job/field-checks.ts';
import { SubmitTable } from '../relay/submit-table.ts';
import { followClock } from '../submit/test-time.ts';
import { applicationDatabase } from './application-database.ts';
import { OutboxRelay, type RelayCallbacks, type RelayDeps, type RelayState } from './outbox-relay.ts';
import type { RelayTable } from './relay-table.ts';
import { needsNewId } from './send-rows.ts';
import type { OutboxStatus, Relay, RelayOptions } from './types.ts';

const functions = ['query', 'onRefused', 'onDuplicate'] satisfies (keyof RelayOptions)[];
const maxListedRows = 1_000;

/** The open relays of a client. */
export class Relays {
  readonly #deps: RelayDeps;
  readonly #open = new Set<OutboxRelay>();

  constructor(deps: RelayDeps) {
    this.#deps = deps;
  }

  /** Checks the arguments and starts a relay on the `query` of an application. Throws INVALID_ARGUMENT. */
  start(options: RelayOptions): Relay {
    if (!['postgres', 'sqlite'].includes(options?.dialect))
      refuse('dialect', options?.dialect, 'give postgres or sqlite');
    for (const name of functions) {
      const given: unknown = options[name];
      if (typeof given !== 'function' && (given !== undefined || name === 'query'))
        refuse(name, given, 'give a function');
    }
    const problems = unknownOptions(options, ['dialect', ...functions]);
    if (problems.length > 0) throw new LtsError('INVALID_ARGUMENT', problems.join('\n'));
    const table = new SubmitTable(applicationDatabase(options), this.#deps.clock);
    const relay = this.startOn(table, options);
    return {
      flush: () => relay.flush(),
      status: () => statusOf(table),
      resend: (ids) => this.#resend(table, ids),
      close: () => relay.close(),
      [Symbol.asyncDispose]: () => relay.close(),
    };
  }

  startOn(table: RelayTable, callbacks: RelayCallbacks = {}): OutboxRelay {
    const stopFollowing = followClock(this.#deps.clock);
    const relay: OutboxRelay = new OutboxRelay(this.#deps, table, callbacks, () => {
      this.#open.delete(relay);
      stopFollowing();
    });
    this.#open.add(relay);
    return relay;
  }

  async #resend(table: SubmitTable, ids: readonly string[]): Promise<Map<string, string>> {
    if (!Array.isArray(ids) || ids.some((id) => typeof id !== 'string')) refuse('ids', ids, 'give an array of ids');
    const resent = new Map<string, string>();
    const chosen = new Set(ids);
    for await (const row of table.refusedRows()) {
      if (!chosen.has(row.instance_id)) continue;
      const id = needsNewId(row.error) ? newId(this.#deps.clock.now()) : row.instance_id;
      if (await table.resend(row.seq, id)) resent.set(row.instance_id, id);
    }
    return resent;
  }

  states(): RelayState[] {
    return Array.from(this.#open, (relay) => relay.state());
  }

  async close(): Promise<void> {
    await Promise.all([...this.#open].map((relay) => relay.close()));
  }
}

async function statusOf(table: SubmitTable): Promise<OutboxStatus> {
  await table.requireAllRows();
  const status: OutboxStatus = { ...(await table.counts()), refusedRows: [] };
  if (status.refused === 0) return status;
  for await (const { seq: _seq, ...row } of table.refusedRows())
    if (status.refusedRows.push(row) === maxListedRows) break;
  return status;
}
