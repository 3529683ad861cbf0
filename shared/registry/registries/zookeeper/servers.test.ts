import type { lookup } from 'node:dns/promises';
import { describe, expect, it } from 'vitest';
import { parseConnect, withAddress } from './servers.ts';

describe('parseConnect', () => {
  it('reads hosts, ports, IPv6 and the path', () => {
    expect(parseConnect('a:1, b ,[::1]:3/x/y/')).toEqual({
      servers: [
        { host: 'a', port: 1 },
        { host: 'b', port: 2181 },
        { host: '::1', port: 3 },
      ],
      chroot: '/x/y',
    });
    expect(parseConnect('a/').chroot).toBe('');
  });

  it.each(['', 'a:b', 'a:0', 'a:70000', 'a,,b', '::1:2181', 'a//x', 'a/x y', 'a:1:2'])('refuses %j', (text) => {
    expect(() => parseConnect(text)).toThrow(expect.objectContaining({ reason: 'CONFIG_INVALID' }));
  });
});

describe('withAddress', () => {
  const server = { host: 'zookeeper', port: 2181 };
  const all = ['10.0.0.1', '10.0.0.2'].map((address) => ({ address, family: 4 }));

  it('uses the addresses of a name in turn', async () => {
    const resolve = (async () => all) as unknown as typeof lookup;
    const tried = await Promise.all([1, 2, 3].map((round) => withAddress(server, round, resolve)));
    expect(tried.map(({ address }) => address)).toEqual(['10.0.0.2', '10.0.0.1', '10.0.0.2']);
  });

  it('keeps an unknown name, so that the connection reports it', async () => {
    const resolve = (() => Promise.reject(new Error('ENOTFOUND'))) as unknown as typeof lookup;
    expect(await withAddress(server, 1, resolve)).toEqual(server);
  });
});
