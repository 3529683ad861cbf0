import { LtsError } from '../../../shared/errors/lts-error.ts';
import type { Instance__Output } from '../../../shared/grpc/generated/lts/v1/Instance.ts';
import type { Watcher } from '../../../shared/grpc/result-streams.ts';
import { type CallDeps, noTrackerKnown } from '../discover/call-owner.ts';
import { toCallError } from '../discover/owner-search.ts';

/** Merges the results of a submit group from all live trackers. The watch fails when one of them comes or goes. */
export async function watchTrackers({ router, clients }: CallDeps, group: string, watcher: Watcher): Promise<void> {
  const addresses = router.live.toSorted();
  if (addresses.length === 0) throw noTrackerKnown();
  const changes = router.onChange(() => {
    if (router.live.toSorted().join() !== addresses.join())
      watcher.fail(new LtsError('NO_TRACKER', 'a tracker has joined or left; watch again'));
  });
  const calls = addresses.map((address) => ({
    address,
    call: clients.at(address).feedback.call((client) => client.watchResults({ submit_node_group: group })),
  }));
  watcher.signal.addEventListener('abort', () => {
    changes.close();
    for (const { call } of calls) call.cancel();
  });
  const unconfirmed = new Set(addresses);
  await Promise.all(
    calls.map(async ({ address, call }) => {
      call.on('error', (error) => watcher.fail(toCallError(error, address, 'watch again')));
      for await (const { instance } of call as AsyncIterable<{ instance: Instance__Output | null }>) {
        if (unconfirmed.delete(address) && unconfirmed.size === 0) await watcher.send({});
        if (instance) await watcher.send({ instance });
      }
    }),
  );
}
