import { formatAddress, isLoopback } from '../config/address.ts';
import { listenAddress, orNone, secret } from '../config/kinds.ts';
import type { ValuesOf } from '../config/settings.ts';
import { LtsError } from '../errors/lts-error.ts';

/** The settings of the metrics server, which every service has. */
export const metricsSettings = {
  metricsListen: {
    schema: orNone(listenAddress()),
    default: 'none',
    description:
      'Address on which the process serves `/metrics` for Prometheus. Beyond loopback it needs --metrics-token or --insecure.',
  },
  metricsToken: {
    schema: secret({
      pattern: /^[\w.~+/=-]{16,}$/,
      form: '16 to 1,024 of A-Z a-z 0-9 . _ ~ + / = -',
      word: 'token',
    }),
    neverEmpty: true,
    description: 'Bearer token that a scrape must send.',
  },
} as const;

export type MetricsConfig = ValuesOf<typeof metricsSettings>;

/** Refuses to show the metrics to everybody on other machines unless that was asked for. Throws CONFIG_INVALID. */
export function checkMetrics({ metricsListen, metricsToken, insecure }: MetricsConfig & { insecure: boolean }): void {
  if (metricsListen === 'none' || isLoopback(metricsListen.host) || metricsToken !== undefined || insecure) return;
  throw new LtsError(
    'CONFIG_INVALID',
    `metricsListen: ${formatAddress(metricsListen)} can be reached from other machines without a token; give --metrics-token or LTS_METRICS_TOKEN, listen on 127.0.0.1, or give --insecure in a network that you trust`,
  );
}
