import { Metadata } from '@grpc/grpc-js';
import { expect, it } from 'vitest';
import { type Caller, recordCaller } from './caller.ts';
import { type Requester, requesterOf, nameAddress, passCaller } from './passed-caller.ts';
import { Rights } from './rights.ts';

const callerWith = (name: string, ...roles: string[]): Caller => ({
  name,
  tokenId: `${name}-1`,
  rights: new Rights(roles),
});
const gateway = callerWith('gateway', 'administer');

/** The requester of a call that this caller makes from this address. */
function requesterFor(caller: Caller | undefined, metadata = new Metadata(), peer = '10.0.0.1:5000'): Requester {
  const call = { metadata, getPeer: () => peer };
  if (caller !== undefined) recordCaller(call, caller);
  return requesterOf(call);
}

/** The metadata of a call that a gateway passes on for this caller. */
function passedFor(caller: Caller | undefined, metadata = new Metadata()): Metadata {
  const call = { getPath: () => '', getPeer: () => '10.0.0.2:6000' };
  if (caller !== undefined) recordCaller(call, caller);
  passCaller(metadata, call);
  return metadata;
}

it('who asks is the same person directly and through a gateway', () => {
  const anna = { name: 'anna', tokenId: 'anna-1', administers: false };
  expect(requesterFor(callerWith('anna', 'read', 'administer:shop'))).toEqual({ ...anna, address: '10.0.0.1:5000' });
  expect(requesterFor(gateway, passedFor(callerWith('anna', 'read')))).toEqual({ ...anna, address: '10.0.0.2:6000' });
  expect(requesterFor(gateway, passedFor(callerWith('admin', 'administer')))).toMatchObject({ administers: true });
});

it('nobody takes the name or the address of another', () => {
  const forged = passedFor(callerWith('admin', 'administer'));
  const nobody = { name: '', tokenId: '', administers: false };
  expect(requesterFor(undefined, forged)).toEqual({ ...nobody, address: '10.0.0.1:5000' });
  expect(requesterFor(callerWith('ben', 'operate'), forged)).toMatchObject({ name: 'ben', administers: false });
  // A caller without a token reaches the gateway in plain text, or to log in.
  expect(requesterFor(gateway, passedFor(undefined, forged.clone()))).toEqual({ ...nobody, address: '10.0.0.2:6000' });
});

it('the console names the browser that logs in', () => {
  const metadata = new Metadata();
  nameAddress(metadata, '192.0.2.7');
  expect(requesterFor(gateway, passedFor(gateway, metadata))).toMatchObject({ address: '192.0.2.7' });
});
