import type { Metadata } from '@grpc/grpc-js';
import type { IncomingCall } from '../grpc/handlers.ts';
import { type Caller, callerOf } from './caller.ts';
import { GroupSet } from './group-set.ts';
import { type StartCheck, startCheck, startRoles } from './job-rights.ts';
import { Rights } from './rights.ts';
import { rpcAt } from './rpc-table.ts';

/** Metadata in which a gateway names the caller. */
export const callerKey = 'lts-caller';
const addressKey = 'lts-caller-address';
const tokenKey = 'lts-caller-token-id';
const administersKey = 'lts-caller-administers';
/** The groups in which the caller may start work, separated by commas. */
const startsKey = 'lts-caller-starts';
/** The grants of the caller, separated by spaces. Only calls with the scope `entry` or `node` have them. */
const grantsKey = 'lts-caller-grants';
/** The user agent with which gateways call JobTrackers. */
export const gatewayAgent = 'lts-gateway';

/** The origin of a call, as the audit shows it. */
export interface Origin {
  /** Name of the caller. Empty if the servers require no tokens. */
  caller: string;
  /** The gateway through which the call came, by its token. */
  via: string;
  address: string;
}

/**
 * Adds the caller's identity to a call that a gateway forwards. Overwrites the caller's own claims, except that the
 * console, which calls with the token of a gateway, may name the address of a browser.
 */
export function passCaller(metadata: Metadata, call: Pick<IncomingCall, 'getPeer' | 'getPath'>): void {
  const caller = callerOf(call);
  const administers = administersAll(caller);
  const named = administers ? headerOf(metadata, addressKey) : '';
  metadata.set(callerKey, encodeURIComponent(caller?.name ?? ''));
  metadata.set(addressKey, encodeURIComponent(named || call.getPeer()));
  metadata.set(tokenKey, encodeURIComponent(caller?.tokenId ?? ''));
  metadata.set(administersKey, String(administers));
  metadata.set(startsKey, caller?.rights.groupsOf(startRoles).patterns.join() ?? '*');
  const scope = rpcAt(call.getPath())?.scope;
  if (scope === 'entry' || scope === 'node') metadata.set(grantsKey, caller?.rights.grants.join(' ') ?? 'administer');
}

/** Returns the rights of a caller, whether direct or behind a gateway. Undefined if the server asks for no tokens. */
export function rightsOf(call: Pick<IncomingCall, 'metadata'>): Rights | undefined {
  const caller = callerOf(call);
  return (administersAll(caller) ? passedRights(call.metadata) : undefined) ?? caller?.rights;
}

/** Returns the rights that `passCaller` has put into metadata. */
export function passedRights(metadata: Metadata): Rights | undefined {
  const [passed] = metadata.get(grantsKey);
  return passed === undefined ? undefined : new Rights(String(passed).split(' '));
}

/**
 * Returns the check of the stored jobs that a call starts, whether its caller has come directly or through a gateway.
 * Undefined if the caller may start all.
 */
export function startCheckOf(call: Pick<IncomingCall, 'metadata' | 'getPeer'>): StartCheck | undefined {
  const groups = startGroupsOf(call);
  return groups && startCheck(originOf(call).caller, groups);
}

/** Returns the groups in which a caller may start work, whether direct or behind a gateway. Undefined means all. */
export function startGroupsOf(call: Pick<IncomingCall, 'metadata'>): GroupSet | undefined {
  const caller = callerOf(call);
  if (!administersAll(caller)) return caller?.rights.groupsOf(startRoles);
  const [passed] = call.metadata.get(startsKey);
  return passed === undefined ? undefined : new GroupSet(String(passed).split(','));
}

/** Names the browser for which the console calls with the token of a gateway. */
export function nameAddress(metadata: Metadata, address: string): void {
  metadata.set(addressKey, encodeURIComponent(address));
}

/** The caller of a request about users and sessions. */
export interface Requester {
  /** Name in the token. Empty without a token. */
  name: string;
  tokenId: string;
  administers: boolean;
  address: string;
}

/**
 * Returns the requester, whether direct or behind a gateway. Unlike `originOf`, this trusts no caller without a token.
 */
export function requesterOf(call: Pick<IncomingCall, 'metadata' | 'getPeer'>): Requester {
  const caller = callerOf(call);
  const administers = administersAll(caller);
  const address = headerOf(call.metadata, addressKey);
  if (administers && address !== '')
    return {
      name: headerOf(call.metadata, callerKey),
      tokenId: headerOf(call.metadata, tokenKey),
      administers: headerOf(call.metadata, administersKey) === 'true',
      address,
    };
  return { name: caller?.name ?? '', tokenId: caller?.tokenId ?? '', administers, address: call.getPeer() };
}

/**
 * Whether a gateway passes on this call for a caller whose role it has checked. Its own token has no role `work`, so it
 * cannot take work in its own name.
 */
export function isPassedOn(call: Pick<IncomingCall, 'metadata' | 'getPath'>): boolean {
  return rpcAt(call.getPath())?.route === 'owner' && isFromGateway(call) && headerOf(call.metadata, callerKey) !== '';
}

function administersAll(caller: Caller | undefined): boolean {
  return caller?.rights.groupsOf(['administer']).isAll === true;
}

/** Returns the origin of a call. Only gateways may name another caller; with tokens they may administer all groups. */
export function originOf(call: Pick<IncomingCall, 'metadata' | 'getPeer'>): Origin {
  const caller = callerOf(call);
  const direct = { caller: caller?.name ?? '', via: '', address: call.getPeer() };
  const address = headerOf(call.metadata, addressKey);
  if (address === '' || caller?.rights.groupsOf(['administer']).isAll === false) return direct;
  return { caller: headerOf(call.metadata, callerKey), via: direct.caller, address };
}

/** Whether a gateway makes this call. It counts the jobs of its callers itself. */
export function isFromGateway(call: Pick<IncomingCall, 'metadata'>): boolean {
  const caller = callerOf(call);
  // Anyone can send that header.
  return (
    headerOf(call.metadata, 'user-agent').startsWith(gatewayAgent) && (caller === undefined || administersAll(caller))
  );
}

function headerOf(metadata: Metadata, key: string): string {
  try {
    return decodeURIComponent(String(metadata.get(key)[0] ?? ''));
  } catch {
    return '';
  }
}
