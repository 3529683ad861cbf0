import { bool, path } from '../../../../shared/config/kinds.ts';

export const checkOptions = {
  self: {
    schema: bool(),
    default: false,
    description:
      'Checks the services on this host that use this data folder. Works for workers too, which serve no gRPC.',
  },
  ready: {
    schema: bool(),
    default: false,
    description: 'Checks whether the node accepts work now. Without it, checks only whether the node is alive.',
  },
  dataDir: {
    schema: path('folder'),
    description: 'Data folder for --self. Default: that of the settings (LTS_DATA_DIR, --config, ./data).',
  },
  config: {
    schema: path('file'),
    description: 'File with the settings of the service, for --self. Default: the file in LTS_CONFIG.',
  },
} as const;

export const listOptions = {
  gateways: {
    schema: bool(),
    description:
      'Also lists the gateways, with the number of entries in their FailStores. Default: in a table, but not in JSON or CSV.',
  },
  gone: {
    schema: bool(),
    description:
      'Also lists the workers that vanished without a shutdown, and the gateways that stopped with stored entries, within the last day. Default: in a table, but not in JSON or CSV.',
  },
} as const;
