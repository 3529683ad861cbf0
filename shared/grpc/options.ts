import type { ChannelOptions } from '@grpc/grpc-js';

/** Largest message in either direction: a batch of 4 MiB and its envelope. */
export const maxMessageBytes = 4 * 1024 * 1024 + 64 * 1024;

/** Flow-control window of each stream and connection. HTTP/2's default allows only 64 KiB for each round trip. */
export const windowBytes: number = 1024 * 1024;

const keepalive: ChannelOptions = {
  'grpc.keepalive_time_ms': 5_000,
  // A ping and its ack may each wait behind a full window, which takes 8.4 s in all at 2 Mbit/s.
  'grpc.keepalive_timeout_ms': 10_000,
  'grpc.keepalive_permit_without_calls': 1,
  'grpc.max_receive_message_length': maxMessageBytes,
  'grpc.max_send_message_length': maxMessageBytes,
};

/** Options of every server: bounded messages, streams and memory per session. */
export const serverOptions: ChannelOptions = {
  ...keepalive,
  'grpc.max_concurrent_streams': 256,
  'grpc-node.max_session_memory': 64,
};

/** Options of every client: no hidden retries (ours carry ids), no proxy, dead peers are noticed. */
export const clientOptions: ChannelOptions = {
  ...keepalive,
  'grpc-node.flow_control_window': windowBytes,
  // Disables the unused statistics per message. Servers keep them, because otherwise forceShutdown closes no
  // connection.
  'grpc.enable_channelz': 0,
  'grpc.enable_retries': 0,
  'grpc.enable_http_proxy': 0,
  'grpc.initial_reconnect_backoff_ms': 200,
  'grpc.min_reconnect_backoff_ms': 200,
  'grpc.max_reconnect_backoff_ms': 2_000,
  // A moved node returns under the same name at another address. By default the library resolves a name at most every
  // 30 s.
  'grpc.dns_min_time_between_resolutions_ms': 1_000,
};

/**
 * Client options for a long-lived stream on its own connection. A hung connection is closed with its stream, and many
 * streams of one process do not hit the server's limit per connection.
 */
export const ownConnectionOptions: ChannelOptions = { ...clientOptions, 'grpc.use_local_subchannel_pool': 1 };

/** Timeout for the first frame of a stream, in milliseconds. Then the stream is closed. */
export const helloTimeoutMs = 10_000;

/**
 * Timeout for the first response on a new connection, after so many timeouts in a row. A short one passes over a frozen
 * server quickly. Every fourth is long, or a slow link or a busy process would never get through its handshake.
 */
export function firstResponseTimeoutMs(shortMs: number, timeouts: number): number {
  return timeouts % 4 === 3 ? 5 * shortMs : shortMs;
}

/** Response header with which a gateway answers a Work call at once, to show that it is alive. */
export const relayKey = 'lts-relay';

/** Maximum number of runs in a request of WatchEnds. */
export const maxRunsPerFrame = 1_000;

/** Interval between the empty responses of WatchEnds. */
export const endsHeartbeatMs = 15_000;
