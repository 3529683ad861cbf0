import { expect, it } from 'vitest';
import { VirtualClock } from '../../../../../test/kit/virtual-clock.ts';
import { GatewayList } from './gateway-list.ts';

it('lists a silent gateway for a day, and only if it had stored entries', async () => {
  const clock = new VirtualClock();
  const gateways = new GatewayList(clock);
  const node = { node_id: 'same', incarnation: '', address: '', version: '', pid: 1, since: 0, stopped: false };
  gateways.report({ ...node, host: 'a', stored: 0 });
  gateways.report({ ...node, host: 'b', stored: 3 });
  expect(gateways.list(false)).toMatchObject([{ host: 'a' }, { host: 'b' }]);
  await clock.advance(20_000);
  expect(gateways.list(false)).toEqual([]);
  expect(gateways.list(true)).toMatchObject([{ host: 'b', stored: 3, state: 'NODE_STATE_GONE' }]);
  await clock.advance(86_400_000);
  expect(gateways.list(true)).toEqual([]);
});
