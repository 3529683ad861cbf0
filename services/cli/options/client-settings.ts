import { accessSetting } from '../../../shared/access/access-setting.ts';
import { address, choice, duration } from '../../../shared/config/kinds.ts';
import { defineSettings } from '../../../shared/config/settings.ts';
import { namespaceSetting } from '../../../shared/namespace/setting.ts';
import { outputForms } from '../output/output.ts';

/** Settings of all client commands, from options or the environment. */
export const clientSettings = defineSettings({
  target: { schema: address(), default: '127.0.0.1:7400', description: 'Address of the gateway or of a JobTracker.' },
  access: {
    ...accessSetting,
    description: 'Folder with the certificates and the token of the caller, such as access/admin of `lts access init`.',
  },
  namespace: namespaceSetting,
  timeout: { schema: duration({ min: 1 }), default: '10s', description: 'Timeout of each call.' },
  output: { schema: choice(outputForms), default: 'table', description: 'Output format.' },
});
