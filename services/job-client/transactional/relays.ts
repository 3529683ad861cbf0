import { unknownOptions } from '../../../shared/config/unknown-options.js';
import { LtsError } from '../../../shared/errors/lts-error.js';
import { newId } from '../../../shared/ids.js';
import { refuse } from '../../../shared/job/field-checks.js';
import { OutboxRelay, type RelayCallbacks, type RelayDeps, type RelayState } from './outbox-relay.js';
import { OutboxTable } from './outbox-table.js';
import type { RelayTable } from './relay-table.js';
import { needsNewId } from './send-rows.js';
import { idClocks } from './sql-outbox.js';
import { dialectNames } from './statements.js';
import type { Relay, RelayOptions, SqlOutbox } from './types.js';

const known = ['query', 'onRefused', 'onDuplicate'] satisfies (keyof RelayOptions)[];

/** The open relays of a client. */
export class Relays {
  readonly #deps: RelayDeps;
  readonly #open = new Set<OutboxRelay>();

  constructor(deps: RelayDeps) {
    this.#deps = deps;
  }

  /** Checks the arguments and starts a relay on the `query` of an application. Throws INVALID_ARGUMENT. */
  start(outbox: SqlOutbox, options: RelayOptions): Relay {
    const { namespace = '', clock } = this.#deps;
    if (!dialectNames.includes(outbox?.dialect)) refuse('outbox', outbox, 'give the result of sqlOutbox()');
    if (outbox.namespace !== namespace)
      refuse('the namespace of the outbox', outbox.namespace, `give that of the client, "${namespace}", to sqlOutbox`);
    for (const name of known) {
      const given: unknown = options?.[name];
      if (typeof given !== 'function' && (given !== undefined || name === 'query'))
        refuse(name, given, 'give a function');
    }
    const problems = unknownOptions(options, known);
    if (problems.length > 0) throw new LtsError('INVALID_ARGUMENT', problems.join('\n'));
    idClocks.set(outbox, clock);
    const table = new OutboxTable(outbox.dialect, options.query);
    const relay = this.startOn(table, options);
    return {
      flush: () => relay.flush(),
      status: () => table.status(),
      resend: (ids) => this.#resend(table, ids),
      close: () => relay.close(),
    };
  }

  startOn(table: RelayTable, callbacks: RelayCallbacks = {}): OutboxRelay {
    const relay: OutboxRelay = new OutboxRelay(this.#deps, table, callbacks, () => this.#open.delete(relay));
    this.#open.add(relay);
    return relay;
  }

  async #resend(table: OutboxTable, ids: readonly string[]): Promise<Map<string, string>> {
    if (!Array.isArray(ids) || ids.some((id) => typeof id !== 'string')) refuse('ids', ids, 'give an array of ids');
    const resent = new Map<string, string>();
    for (const row of await table.findRefused(ids)) {
      const id = needsNewId(row.error) ? newId(this.#deps.clock.now()) : row.instance_id;
      if (await table.resend(row, id)) resent.set(row.instance_id, id);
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
