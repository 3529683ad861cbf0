import {
  type ChannelCredentials,
  type ChannelInterface,
  type ChannelOptions,
  Client,
  type ClientOptions,
  credentials,
} from '@grpc/grpc-js';
import { channelAccess, serverName, tlsOnly } from '../access/access.ts';
import { systemClock } from '../time/clock.ts';
import { CheckedChannel } from './checked-channel.ts';
import { inProcessPeers, isInProcess } from './in-process.ts';
import { refusedCall } from './in-process-server.ts';
import { clientOptions, ownConnectionOptions } from './options.ts';

type ClientClass<C> = new (address: string, channel: ChannelCredentials, options: ClientOptions) => C;

/**
 * Plain-text credentials. They are shared, because clients with the same credentials, address and options share a
 * connection.
 */
const insecure = credentials.createInsecure();

const checkedChannel: ClientOptions = { channelFactoryOverride: (...settings) => new CheckedChannel(...settings) };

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
    ...channelOption(address),
  });
}

/** Opens a client for a stream that stays open, on a connection of its own. */
export function openStreamClient<C>(service: ClientClass<C>, address: string, access?: string, agent?: string): C {
  return new service(address, credentialsOf(access), {
    ...ownConnectionOptions,
    ...serverCheck(access),
    ...agentOption(agent),
    ...channelOption(address),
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
  return new Client(address, channel, { ...ownConnectionOptions, ...serverCheck(access), ...checkedChannel });
}

function credentialsOf(access: string | undefined): ChannelCredentials {
  return access === undefined ? insecure : channelAccess(access);
}

function agentOption(agent: string | undefined): ChannelOptions {
  return agent === undefined ? {} : { 'grpc.primary_user_agent': agent };
}

/** Chooses the channel. That for a server in this process only makes calls and closes. */
function channelOption(address: string): ClientOptions {
  if (!isInProcess(address)) return checkedChannel;
  const channel: Pick<ChannelInterface, 'createCall' | 'close'> = {
    createCall: (...call) => inProcessPeers.get(address)?.createCall(...call) ?? refusedCall(systemClock),
    close: () => undefined,
  };
  return { channelOverride: channel as ChannelInterface };
}

function serverCheck(access: string | undefined): ChannelOptions {
  return access === undefined ? {} : { 'grpc.ssl_target_name_override': serverName };
}
