import type { TypeRules } from '../../../shared/grpc/generated/lts/v1/TypeRules.ts';
import type { Logger } from '../../../shared/log/logger.ts';
import { inNamespace } from '../../../shared/namespace/names.ts';
import type { OwnerCalls } from '../parts/owner-calls.ts';
import type { Runners } from '../run/runner.ts';

/** The member of a typed runner that says where its jobs come from. Copies of the package share it. */
export const originKey: unique symbol = Symbol.for('light-task-scheduler.origin');

export interface Origin {
  nodeGroup: string;
  /** For a handler: what it adds to the rules of the type that it handles. */
  announces?: TypeRules & { type: string };
  /** The rules and limits that its worker declares. */
  rules?: TypeRules;
}

/** Returns the origins of the typed runners, by type. */
export function originsOf(runners: Runners): Map<string, Origin> {
  const origins = new Map<string, Origin>();
  for (const [type, entry] of Object.entries(typeof runners === 'function' ? {} : runners)) {
    const run = typeof entry === 'function' ? entry : entry.run;
    const origin = (run as { [originKey]?: Origin } | undefined)?.[originKey];
    if (origin !== undefined) origins.set(type, origin);
  }
  return origins;
}

/** Time that an application has after the start of a worker to apply its failure handlers. */
const applyWithinMs = 30_000;

/** Groups and types that the workers of this process run. They may share one table of runners. */
const served = new Set<string>();

/** Warns of typed runners that can get no job. */
export class IdleRunners {
  readonly #origins = new Map<string, Origin>();
  readonly #group: string;
  readonly #calls: OwnerCalls;
  readonly #log: Logger;
  readonly #closed = new AbortController();

  constructor(
    runners: Runners,
    { nodeGroup, namespace }: { nodeGroup: string; namespace: string },
    calls: OwnerCalls,
    log: Logger,
  ) {
    [this.#group, this.#calls, this.#log] = [nodeGroup, calls, log];
    for (const [type, origin] of originsOf(runners)) {
      this.#origins.set(type, { ...origin, nodeGroup: inNamespace(namespace, origin.nodeGroup) });
      served.add(`${nodeGroup} ${type}`);
    }
  }

  /** Call this once the worker is connected. */
  check(): void {
    const own = new Set(this.#origins.keys());
    for (const [type, { nodeGroup, announces }] of this.#origins) {
      if (nodeGroup !== '' && !served.has(`${nodeGroup} ${type}`))
        this.#warn(`the jobs of ${type} go to group ${nodeGroup}, but its runner is in group ${this.#group}`);
      const isAlone = announces !== undefined && nodeGroup === this.#group && !own.has(announces.type);
      if (!isAlone) this.#origins.delete(type);
    }
    if (this.#origins.size === 0) return;
    const timer = this.#calls.clock.after(applyWithinMs, () => this.checkHandlers(), { unref: true, exact: true });
    this.#closed.signal.addEventListener('abort', () => timer.cancel());
  }

  /** Looks once for the entries of the failure handlers that this worker cannot announce. A token that may not read them gets no warning. */
  checkHandlers(): void {
    const missing = new Map(this.#origins);
    this.#origins.clear();
    if (missing.size > 0) this.#warnOfMissing(missing).catch(() => undefined);
  }

  close(): void {
    this.#closed.abort();
  }

  async #warnOfMissing(missing: Map<string, Origin>): Promise<void> {
    let token = '';
    do {
      const page = await this.#calls.call(this.#closed.signal, 'CatalogService/ListCatalog', {
        kind: 'handler',
        page_token: token,
      });
      for (const { value } of page.entries)
        if (value?.handler?.node_group === this.#group) missing.delete(value.handler.handler_type);
      token = page.next_page_token;
    } while (token !== '');
    for (const { announces } of missing.values()) if (announces) this.#warn(notAnnounced(announces.type));
  }

  #warn(warning: string): void {
    this.#log.warn('runner.idle', { warning });
  }
}

function notAnnounced(type: string): string {
  return `this worker cannot announce onFailure of ${type}; give it the runner of ${type} too`;
}
