import { list, text } from '../config/kinds.ts';

/** The setting of the host names that `refuseCrossSite` accepts. */
export const allowedHostsSetting = {
  schema: list(text({ pattern: /^[A-Za-z0-9.-]+$/, form: 'a host name without a port', word: 'name' })),
  default: [],
  description:
    'Host names by which callers reach this server over HTTP, besides localhost and IP addresses. With an access folder, every name is allowed.',
};
