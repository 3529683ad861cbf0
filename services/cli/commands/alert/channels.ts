import type { ValuesOf } from '../../../../shared/config/settings.ts';
import type { AlertRule } from '../../../../shared/grpc/generated/lts/v1/AlertRule.ts';
import { firstRules } from '../../../../shared/catalog/first-rules.ts';
import { kindNamed } from '../../../../shared/catalog/kinds.ts';
import { inNamespace } from '../../../../shared/namespace/names.ts';
import type { ClientCall, ClientHandler } from '../../command.ts';
import type { ExitName } from '../../exit-codes.ts';
import { formatTime } from '../../output/output.ts';
import type { Target } from '../../target.ts';
import { allEntries } from '../catalog/entries.ts';
import type { setupOptions } from './options.ts';

/** lts alert setup. The channel and the rules stay after a failed test, so that a receiver may be started later. */
export const setUpChannel: ClientHandler<ValuesOf<typeof setupOptions>> = async (call) => {
  const {
    args: [name = ''],
    options,
    target,
    output,
  } = call;
  const { format, url, mailTo, mailFrom = '', signWith = '', language = '' } = options;
  const channel = { format, url, mail_to: mailTo, mail_from: mailFrom, sign_with: signWith, language };
  await target.call('CatalogService/PutCatalogEntry', { name, value: { channel } });
  if (format === 'heartbeat') output.message(`channel ${name} is called every minute while the cluster works`);
  else {
    for (const [rule, value] of Object.entries(firstRules))
      await addToRule(target, inNamespace(target.namespace, rule), value, name);
    output.message(`channel ${name} gets the built-in problems and failed jobs; see "lts alert list"`);
  }
  return sendTest(call, 'mend the channel by running this command again');
};

/** Adds a channel to a rule, which is made if it does not exist. */
async function addToRule(target: Target, name: string, first: AlertRule, channel: string): Promise<void> {
  const stored = (await allEntries(target, kindNamed('alert'), name)).find((entry) => entry.name === name);
  const rule = stored?.value?.alert ?? first;
  const alert = { ...rule, to: [...new Set([...(rule.to ?? []), channel])] };
  await target.call('CatalogService/PutCatalogEntry', {
    name,
    value: { alert },
    expected_revision: stored?.revision ?? 0,
  });
}

/** lts alert test. */
export const testChannel: ClientHandler<object> = (call) => sendTest(call, `see "lts channel get ${call.args[0]}"`);

async function sendTest({ args: [name = ''], target, output }: ClientCall<object>, advice: string): Promise<ExitName> {
  const { error } = await target.call('AlertService/TestChannel', { name });
  output.data({ channel: name, error }, () => (error === '' ? `the test notice was delivered to ${name}` : ''));
  if (error !== '') output.message(`the test notice was not delivered: ${error}\n${advice}`);
  return error === '' ? 'ok' : 'failed';
}

/** lts alert history. */
export const listNotices: ClientHandler<object> = async ({ target, output }) => {
  const { notices } = await target.call('AlertService/ListNotices', {});
  output.data(notices, () => ({
    head: ['time', 'channel', 'outcome', 'tries', 'notice', 'error'],
    rows: notices.map(({ at, channel, error, tries, title }) => [
      formatTime(at),
      channel,
      error === '' ? 'SENT' : 'FAILED',
      tries,
      title,
      error,
    ]),
  }));
  return 'ok';
};
