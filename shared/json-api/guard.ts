import { isIP } from 'node:net';
import type { MiddlewareHandler } from 'hono';
import { LtsError } from '../errors/lts-error.ts';

/**
 * Refuses cross-site requests. Without a login, the Host header must be an allowed name as well, against DNS rebinding.
 * Localhost and IP addresses are always allowed, because another site cannot rebind them.
 */
export function refuseCrossSite(allowedHosts: readonly string[], needsToken: boolean): MiddlewareHandler {
  const names = new Set(['localhost', ...allowedHosts.map((name) => name.toLowerCase())]);
  return async (context, next) => {
    const host = context.req.header('host') ?? '';
    const name = host.replace(/:\d+$/, '').toLowerCase();
    if (!needsToken && !names.has(name) && isIP(name.replace(/^\[(.*)\]$/, '$1')) === 0)
      throw new LtsError(
        'NOT_PERMITTED',
        `this server is not known as ${name.slice(0, 100)}; if that is right, start it with --allowed-hosts`,
      );
    const origin = context.req.header('origin');
    const site = context.req.header('sec-fetch-site') ?? 'none';
    const isNavigation = context.req.method === 'GET' && context.req.header('sec-fetch-mode') === 'navigate';
    if (
      (origin !== undefined && !isSameOrigin(origin, host)) ||
      (!['same-origin', 'none'].includes(site) && !isNavigation)
    )
      throw new LtsError('NOT_PERMITTED', 'the request comes from a page of another site');
    await next();
  };
}

/** Whether the origin matches the Host header. Proxies may add the default port, which browsers omit from an origin. */
function isSameOrigin(origin: string, host: string): boolean {
  if (!URL.canParse(origin)) return false;
  const { protocol, host: named } = new URL(origin);
  return named === host.toLowerCase().replace(protocol === 'https:' ? /:443$/ : /:80$/, '');
}
