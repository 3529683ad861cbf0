import { expect, it } from 'vitest';
import { LocalRegistry } from '../../../shared/registry/registries/local.ts';
import { VirtualClock } from '../../../test/kit/virtual-clock.ts';
import { StoreReach } from './store-reach.ts';

/** Plays one check a second for two trackers, of which an x fails. Returns whether the first was ever excluded. */
async function isEverExcluded(...checks: [string, string]): Promise<boolean> {
  const [clock, registry] = [new VirtualClock(), new LocalRegistry()];
  const deps = { registry, clock, sessionTimeoutMs: 3_000, tickMs: 1_000, isRegistered: (): boolean => true };
  let isExcluded = false;
  const onChange = (): void => void (isExcluded ||= trackers.some((each) => each.isExcluded('0')));
  const trackers = checks.map((_, i) => new StoreReach({ ...deps, incarnation: String(i), onChange }));
  for (const tracker of trackers) tracker.follow();
  for (let second = 0; second < checks[0].length; second++)
    for (const [i, tracker] of trackers.entries()) {
      tracker.tick();
      if (checks[i]?.[second] === 'x') tracker.missed();
      else tracker.reached(clock.monotonic());
      await clock.advance(500);
    }
  return isExcluded;
}

it.each([
  ['alone has lost the store', '.xxxx...', '........', true],
  ['reconnects later after a short outage of both', '.xxxx...', '.x......', false],
  ['is back while its entry is being written', '.xx.....', '........', false],
  ['stays without the store after an outage of both', '.xxxxxxxxxxxxx', '.x............', true],
  ['has lost the store while the checks of the other often time out', '.xxxxxxxxxxxxxxxx', '.x...x...x...x...', true],
  ['misses two short returns of the store', '.xxxxxxxxxxxxxxxx', '.xxx.xxxxxxxxxx..', false],
])('a tracker that %s', async (_name, first, second, expected) => {
  expect(await isEverExcluded(first, second)).toBe(expected);
});
