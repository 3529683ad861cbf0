import { type ChannelCredentials, type ChannelOptions, Client, credentials } from '@grpc/grpc-js';
import { channelAccess, serverName, tlsOnly } from '../access/access.js';
import { clientOptions, ownConnectionOptions } from './options.js';

type ClientClass<C> = new (address: string, channel: ChannelCredentials, options: ChannelOptions) => C;

/**
 * Plain-text credentials. They are shared, because clients with the same credentials, address and options share a
 * connection.
 */
const insecure = credentials.createInsecure();

/**
 * Opens a client for short calls. All calls within the cluster go through this file.
 *
 * @param access folder with the certificates and the token. Undefined means plain text
 * @param agent user agent, for servers that must know the kind of caller
 */
export function openClient<C>(service: ClientClass<C>, address: string, access?: string, agent?: string): C {
  return new service(address, credentialsOf(access), {
    ...clientOptions,
    ...serverCheck(access),
    ...agentOption(agent),
  });
}

/** Opens a client for a stream that stays open, on a connection of its own. */
export function openStreamClient<C>(service: ClientClass<C>, address: string, access?: string, agent?: string): C {
  return new service(address, credentialsOf(access), {
    ...ownConnectionOptions,
    ...serverCheck(access),
    ...agentOption(agent),
  });
}

/**
 * Opens a client on a connection of its own for calls that are passed on: each carries the token of its caller, and
 * this process adds none.
 *
 * @param access folder with the authorities that are trusted. Undefined means plain text
 */
export function openForwardingClient(address: string, access?: string): Client {
  const channel = access === undefined ? insecure : tlsOnly(access);
  return new Client(address, channel, { ...ownConnectionOptions, ...serverCheck(access) });
}

function credentialsOf(access: string | undefined): ChannelCredentials {
  return access === undefined ? insecure : channelAccess(access);
}

function agentOption(agent: string | undefined): ChannelOptions {
  return agent === undefined ? {} : { 'grpc.primary_user_agent': agent };
}

function serverCheck(access: string | undefined): ChannelOptions {
  return access === undefined ? {} : { 'grpc.ssl_target_name_override': serverName };
}
