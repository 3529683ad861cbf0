import { accessSetting } from '../../../shared/access/access-setting.ts';
import { address, list, path, secret, text } from '../../../shared/config/kinds.ts';
import { defineSettings, type SettingsOf } from '../../../shared/config/settings.ts';
import { addressForms, readAddress } from './database/address.ts';

export { dialectsByName } from './database/address.ts';

const databaseUrl = secret({ word: 'url' });

/** The settings that name the database of an application. */
export const databaseSettings = {
  from: {
    schema: databaseUrl,
    required: true,
    description: `Database of the application, with the table lts_submit: ${addressForms}.`,
  },
  fromPasswordFile: {
    schema: path('file'),
    description:
      'File with the password of that database, which replaces that of the URL. Each new connection reads it, so it can change without a restart.',
  },
} as const;

/** The settings of the relay inside `lts standalone` and the embedded scheduler. */
export const builtInRelaySettings = {
  outbox: {
    schema: databaseUrl,
    description: `Database of an application, whose table lts_submit a built-in relay submits: ${addressForms}.`,
  },
  outboxPasswordFile: databaseSettings.fromPasswordFile,
  outboxGroups: {
    schema: list(
      text({ pattern: /^(?:[\w.:-]{1,64}|[\w.:-]{0,63}\*)$/, form: 'a group, or a prefix with *', word: 'group' }),
    ),
    description:
      'Groups to which rows of the outbox may submit jobs, such as shop or shop-*. Default: those of the workers in this process.',
  },
} as const;

/** Throws CONFIG_INVALID for a URL that is given but not valid. */
export function checkDatabaseUrl(url: string | undefined): void {
  if (url !== undefined) readAddress(url);
}

/** Settings of `lts relay`. */
export const relaySettings = defineSettings(
  {
    ...databaseSettings,
    trackers: {
      schema: list(address()),
      default: ['127.0.0.1:7401'],
      emptyWith: 'gateway',
      description: 'JobTrackers to ask for the owners of groups. One that answers is enough.',
    },
    gateway: {
      schema: address(),
      description: 'Gateway through which the relay submits, if it cannot reach the JobTrackers.',
    },
    access: {
      ...accessSetting,
      description: 'Folder with the certificates and the token of the relay. A row can do only what that token allows.',
    },
    dataDir: {
      schema: path('folder'),
      default: './data',
      description: 'Folder of the socket for `lts node check --self`. The relay stores nothing.',
    },
  },
  ({ from }) => checkDatabaseUrl(from),
);

export type RelayConfig = SettingsOf<typeof relaySettings>;
