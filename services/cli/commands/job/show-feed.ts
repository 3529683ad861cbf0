import type { ValuesOf } from '../../../../shared/config/settings.ts';
import { messageOf, toLtsError } from '../../../../shared/errors/lts-error.ts';
import { feedItemOf } from '../../../../shared/feed/feed-item.ts';
import type { FeedItem__Output } from '../../../../shared/grpc/generated/lts/v1/FeedItem.ts';
import { systemClock } from '../../../../shared/time/clock.ts';
import type { ClientHandler } from '../../command.ts';
import { exitOfError } from '../../exit-codes.ts';
import { shortName } from '../../output/output.ts';
import { instanceName, readInstance } from '../../runs/instances.ts';
import type { feedOptions } from './options.ts';

const waitMs = 5_000;
const outagePauseMs = 500;

/** lts job feed: prints what a run emits, one item a line, until it has ended. */
export const showFeed: ClientHandler<ValuesOf<typeof feedOptions>> = async ({ args, options, target, output }) => {
  const run = await readInstance(target, { ...instanceName(args[0], options), follow_submit: true });
  const request = { instance_id: run.instance_id, node_group: run.job?.node_group ?? '', wait: waitMs };
  for (let [after, isAway] = [options.after ?? '', false]; ;) {
    try {
      const { items, ended } = await target.callOutside('JobService/ReadFeed', { ...request, after });
      for (const item of items) output.item(feedItemOf(item), () => lineOf(item));
      if (ended) return 'ok';
      after = items.at(-1)?.cursor ?? after;
      isAway = false;
    } catch (error) {
      if (!['unavailable', 'timeout'].includes(exitOfError(error)) && toLtsError(error).reason !== 'CANCELLED')
        throw error;
      if (!isAway) output.message(`still following, although a read has failed: ${messageOf(error)}`);
      isAway = true;
      await systemClock.sleep(outagePauseMs);
    }
  }
};

function lineOf({ kind, attempt, step, json, state, message }: FeedItem__Output): string {
  if (kind === 'FEED_ITEM_KIND_END')
    return `--- end: ${shortName(state, 'INSTANCE_STATE')}${message && `: ${message}`}`;
  if (kind === 'FEED_ITEM_KIND_BEGIN') return `--- begin: attempt ${attempt}${step && `, step ${step}`}`;
  return `${step && `[${step}] `}${json.replaceAll(/[\r\n]/g, ' ')}`;
}
