import { accessSetting } from '../../shared/access/access-setting.ts';
import { address, bool, list, listenAddress, text } from '../../shared/config/kinds.ts';
import { requireInsecure } from '../../shared/config/require-insecure.ts';
import { defineSettings, type SettingsOf } from '../../shared/config/settings.ts';
import { allowedHostsSetting } from '../../shared/json-api/allowed-hosts.ts';

/** Settings of the console. */
export const consoleSettings = defineSettings(
  {
    listen: {
      schema: listenAddress(),
      default: '127.0.0.1:7480',
      description: 'Address on which the console serves HTTP, or HTTPS with an access folder.',
    },
    target: { schema: address(), default: '127.0.0.1:7400', description: 'Address of the gateway.' },
    basePath: {
      schema: text({
        pattern: /^\/(?:[\w.~-]+\/)*$/,
        form: 'a path that begins and ends with a slash, such as /lts/',
        word: 'path',
      }),
      default: '/',
      description: 'Path under which a proxy offers the console. The proxy passes it on unchanged.',
    },
    allowedHosts: allowedHostsSetting,
    trustedProxies: {
      schema: list(
        text({
          pattern: /^[\da-fA-F.:]+(\/\d{1,3})?$/,
          form: 'an address or a network, such as 10.0.0.0/8',
          word: 'network',
        }),
      ),
      default: [],
      description:
        'Proxies that say with `X-Forwarded-For` from which address somebody logs in, besides those on this host. Wrong passwords are counted for each address.',
    },
    access: {
      ...accessSetting,
      description:
        'Folder with `ca.crt`, `tls.crt` and `tls.key`, such as that of the gateway. With it, the console uses TLS, and users log in with their tokens.',
    },
    insecure: {
      schema: bool(),
      default: false,
      description: 'Serve other machines in plain text and without a login. Use it only in a network that you trust.',
    },
  },
  ({ listen, insecure, access }) => requireInsecure(listen, insecure, access),
);

/** Parsed settings of the console. */
export type ConsoleConfig = SettingsOf<typeof consoleSettings>;
