import type { TypeRules } from '../../../shared/grpc/generated/lts/v1/TypeRules.ts';
import type { Logger } from '../../../shared/log/logger.ts';
import { inNamespace } from '../../../shared/namespace/names.ts';
import type { OwnerCalls } from '../parts/owner-calls.ts';
import type { Runners } from '../run/runner.ts';

/** The member of a typed runner that says where its jobs come from. Copies of the package share it. */
export const originKey: unique symbol = Symbol.for('light-task-scheduler.origin');

export interface Origin {
  nodeGroup: string;
  /** The type whose failures start it, if it is a failure handler. */
  handles?: string;
  /** The rules and limits that its worker declares. */
  rules?: TypeRules;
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
    for (const [type, runner] of Object.entries<object>(typeof runners === 'function' ? {} : runners)) {
      const origin = (runner as { [originKey]?: Origin })[originKey];
      if (origin === undefined) continue;
      this.#origins.set(type, { ...origin, nodeGroup: inNamespace(namespace, origin.nodeGroup) });
      served.add(`${nodeGroup} ${type}`);
    }
  }

  /** Call this once the worker is connected. */
  check(): void {
    for (const [type, { nodeGroup, handles }] of this.#origins) {
      if (nodeGroup !== '' && !served.has(`${nodeGroup} ${type}`))
        this.#warn(`the jobs of ${type} go to group ${nodeGroup}, but its runner is in group ${this.#group}`);
      if (handles === undefined || nodeGroup !== this.#group) this.#origins.delete(type);
    }
    if (this.#origins.size === 0) return;
    const timer = this.#calls.clock.after(applyWithinMs, () => this.checkHandlers(), { unref: true, exact: true });
    this.#closed.signal.addEventListener('abort', () => timer.cancel());
  }

  /** Looks once for the entries of the failure handlers. A token that may not read them gets no warning. */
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
    for (const { handles } of missing.values())
      if (handles)
        this.#warn(`onFailure of ${handles} never runs; give its failureHandler to failure_handlers of client.apply`);
  }

  #warn(warning: string): void {
    this.#log.warn('runner.idle', { warning });
  }
}
