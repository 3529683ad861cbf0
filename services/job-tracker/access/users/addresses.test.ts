import { expect, it } from 'vitest';
import { hostOf, networkOf } from './addresses.ts';

it.each([
  ['10.0.0.1:54321', '10.0.0.1', '10.0.0.1'],
  ['10.0.0.1', '10.0.0.1', '10.0.0.1'],
  ['::ffff:10.0.0.1:5432', '10.0.0.1', '10.0.0.1'],
  ['::1:54321', '::1', '0:0:0:0'],
  ['[2001:db8::7]:80', '2001:db8::7', '2001:db8:0:0'],
  ['2001:db8:1:2:3:4:5:6:54321', '2001:db8:1:2:3:4:5:6', '2001:db8:1:2'],
  ['2001:db8:1:2::9', '2001:db8:1:2::9', '2001:db8:1:2'],
  ['', '', ''],
])('%s is the host %s in the network %s, whatever its port', (address, host, network) => {
  expect(hostOf(address)).toBe(host);
  expect(networkOf(address)).toBe(network);
});

it('a caller cannot leave its network by another port', () => {
  expect(networkOf('2001:db8::7:8000')).toBe(networkOf('2001:db8::7:9000'));
});
