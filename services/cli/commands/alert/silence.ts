import { createHash } from 'node:crypto';
import type { ValuesOf } from '../../../../shared/config/settings.ts';
import { systemClock } from '../../../../shared/time/clock.ts';
import { inNamespace } from '../../../../shared/namespace/names.ts';
import type { ClientHandler } from '../../command.ts';
import { formatTime } from '../../output/output.ts';
import type { silenceOptions } from './options.ts';

/** lts alert silence. The name follows from what the silence covers, so that the same command replaces it. */
export const silenceProblems: ClientHandler<ValuesOf<typeof silenceOptions>> = async ({
  args,
  options,
  target,
  output,
}) => {
  const { subject = '', reason = '' } = options;
  const group = inNamespace(target.namespace, options.group ?? '');
  const kind = (args[0] ?? '').toUpperCase();
  const hash = createHash('sha256').update(`${group}\n${subject}`).digest('hex').slice(0, 8);
  const name = inNamespace(
    target.namespace,
    `${kind.toLowerCase().replaceAll(/\W/g, '').slice(0, 64) || 'all'}-${hash}`,
  );
  const silence = { kind, node_group: group, subject, reason, until: systemClock.now() + options.for };
  const { entry } = await target.call('CatalogService/PutCatalogEntry', { name, value: { silence } });
  output.data(
    entry,
    () => `silent until ${formatTime(silence.until)}; to end that earlier: lts silence delete ${name}`,
  );
  return 'ok';
};
