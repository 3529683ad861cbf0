import type { Warning } from '../../../../shared/problems/problem-kinds.ts';
import type { Member, Registry } from '../../../../shared/registry/registry.ts';

const kinds = ['job-tracker', 'job-client'] as const;

/**
 * Finds trackers and gateways that accept plain text in a cluster with TLS and tokens. A cluster without them is no
 * concern: it stays on loopback, or was told to be insecure.
 */
export class OpenServers {
  readonly #registry: Pick<Registry, 'watchMembers'>;
  readonly #members = new Map<string, readonly Member[]>();

  constructor(registry: Pick<Registry, 'watchMembers'>) {
    this.#registry = registry;
  }

  /** Watches the registry for servers. */
  follow(): void {
    for (const kind of kinds) this.#registry.watchMembers(kind, (members) => this.#members.set(kind, members));
  }

  get warnings(): Warning[] {
    const servers = [...this.#members.values()].flat();
    const open = servers.filter(({ tls }) => tls !== 'required').map(({ nodeId }) => nodeId);
    if (open.length === 0 || servers.every(({ tls }) => tls === undefined)) return [];
    const message = `these nodes accept calls in plain text, without a token: ${open.join(', ')}; when all callers use --access, restart them with it and without --accept-plain-text`;
    return [{ reason: 'PLAIN_TEXT_OPEN', message }];
  }
}
