import { fieldsOf, type HttpFormat, rateLimited } from './format.ts';

/** A GET without a body, which Healthchecks and every release of Uptime Kuma accept. */
export const heartbeat: HttpFormat = {
  request: () => ({}),
  refusalIn(body) {
    // Healthchecks answers 200 to a ping that it ignores.
    if (body.startsWith('OK (rate limited)')) return rateLimited(60_000);
    const isUnknown = body.startsWith('OK (not found)') || fieldsOf(body)['ok'] === false;
    return isUnknown
      ? { remedy: 'check that the monitor exists and is active, and copy its address again' }
      : undefined;
  },
};
