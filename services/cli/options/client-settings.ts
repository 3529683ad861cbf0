import { accessSetting } from '../../../shared/access/access-setting.js';
import { address, choice, duration } from '../../../shared/config/kinds.js';
import { defineSettings } from '../../../shared/config/settings.js';
import { namespaceSetting } from '../../../shared/namespace/setting.js';
import { outputForms } from '../output/output.js';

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
