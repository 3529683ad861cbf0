import { expect, it } from 'vitest';
import type { Member, Registry } from '../../../../shared/registry/registry.ts';
import { OpenServers } from './open-servers.ts';

function warningsOf(trackers: Record<string, Member['tls']>, gateways: Record<string, Member['tls']>): string[] {
  const registry = {
    watchMembers: (kind: string, listener: (members: Member[]) => void) => {
      const servers = kind === 'job-tracker' ? trackers : gateways;
      listener(Object.entries(servers).map(([nodeId, tls]) => ({ nodeId, tls }) as Member));
      return { close: () => undefined };
    },
  } as Pick<Registry, 'watchMembers'>;
  const open = new OpenServers(registry);
  open.follow();
  return open.warnings.map(({ reason, message }) => `${reason}: ${message}`);
}

it('names the servers that accept plain text while others need TLS', () => {
  expect(warningsOf({ a: 'required', b: 'optional', old: undefined }, { gate: 'optional', shut: 'required' })).toEqual([
    expect.stringMatching(/^PLAIN_TEXT_OPEN: .*without a token: b, old, gate; /),
  ]);
});

it('says nothing of a cluster that has only TLS, or none', () => {
  expect(warningsOf({ a: 'required' }, { gate: 'required' })).toEqual([]);
  expect(warningsOf({ a: undefined }, { gate: undefined })).toEqual([]);
});
