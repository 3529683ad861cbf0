import { yamlOf } from '../../../../shared/definitions/yaml-text.ts';

/**
 * Returns the file for `lts apply` that mails the failures of imported entries to their MAILTO. Undefined if none has one.
 */
export function mailRules(
  entries: readonly { taskId: string; variables: Record<string, string> }[],
  group: string,
): string | undefined {
  const channels = new Map<string, { name: string; [field: string]: unknown }>();
  const alerts = entries.flatMap(({ taskId, variables: { MAILTO: mailTo = '', MAILFROM: mailFrom = '' } }) => {
    // Cron delivers to local users, too.
    const to = mailTo.split(/[\s,]+/).flatMap((each) => (each === '' ? [] : [withDomain(each)]));
    if (to.length === 0) return [];
    const key = `${to.join()} ${mailFrom}`;
    const from = mailFrom === '' ? {} : { mail_from: withDomain(mailFrom) };
    const name = `mail-${toName(to.join('.')).slice(0, 100)}${mailFrom === '' ? '' : `-${channels.size + 1}`}`;
    const channel = channels.get(key) ?? { name, format: 'mail', url: 'smtp://localhost:25', mail_to: to, ...from };
    channels.set(key, channel);
    return [
      {
        name: toName(`mail/${group}/${taskId}`).slice(0, 128),
        on: ['FAILED'],
        node_groups: [group],
        task_id: taskId,
        to: [channel.name],
      },
    ];
  });
  return alerts.length === 0 ? undefined : yamlOf({ channels: [...channels.values()], alerts });
}

const withDomain = (address: string): string => (address.includes('@') ? address : `${address}@localhost`);
const toName = (text: string): string => text.replaceAll(/[^\w.:@/-]/g, '_');
