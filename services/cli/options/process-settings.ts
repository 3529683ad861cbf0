import { choice, listenAddress, orNone } from '../../../shared/config/kinds.ts';
import { defineSettings } from '../../../shared/config/settings.ts';
import { metricsSettings } from '../../../shared/metrics/metrics-settings.ts';

/** Settings that every service process has. */
export const processSettings = defineSettings({
  logLevel: {
    schema: choice(['silent', 'error', 'warn', 'info', 'debug']),
    default: 'info',
    description: 'Minimum level of the log, which is written as JSON lines to standard error.',
  },
  ...metricsSettings,
  probeListen: {
    schema: orNone(listenAddress()),
    default: 'none',
    description: 'Address on which the process serves `/healthz` and `/readyz`, in plain HTTP and without a token.',
  },
});
