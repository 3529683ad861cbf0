/* A test scheduler that other processes reach through a gateway. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type Address, parseAddress } from '../../../shared/config/address.ts';
import type { Logger } from '../../../shared/log/logger.ts';
import { Started } from '../../../shared/started.ts';
import type { TestClock } from '../../../shared/time/test-clock.ts';
import { startJobClient } from '../../job-client/app.ts';
import { jobClientSettings } from '../../job-client/config.ts';
import { emptyOutbox } from '../../job-client/relay/app.ts';
import { startBuiltInRelay } from '../../standalone/app.ts';
import { settingsFor } from '../../standalone/config.ts';
import { startAgent } from '../../task-tracker/app.ts';
import { agentSettings } from '../../task-tracker/config.ts';
import { configOf } from '../settings.ts';
import { type PlayedScheduler, startTestScheduler } from '../test-scheduler.ts';

/** The gateway's addresses. */
export interface GatewayAddresses {
  /** host:port of gRPC. */
  grpc: string;
  /** URL of the JSON API. */
  http: string;
}

export interface ServedOptions {
  now: number | string | undefined;
  /** URL of a database whose table lts_submit is relayed. */
  outbox: string | undefined;
  /** The addresses of the scheduler that this one replaces. Default: free ports. */
  addresses: GatewayAddresses | undefined;
}

export interface ServedScheduler {
  scheduler: PlayedScheduler;
  addresses: GatewayAddresses;
  /** Stops all services and deletes the store. */
  drain(): Promise<void>;
}

const freePort = '127.0.0.1:0';

/** Starts a test scheduler with a gateway, a coordinator of workflows and shards, and a relay if there is an outbox. */
export async function serveScheduler(
  { now, outbox, addresses }: ServedOptions,
  Clock: typeof TestClock,
  log: Logger,
): Promise<ServedScheduler> {
  const started = new Started();
  const dataDir = mkdtempSync(join(tmpdir(), 'lts-test-'));
  started.add({ drain: async () => rmSync(dataDir, { recursive: true, force: true }) });
  try {
    const config = configOf({}, [], dataDir, {
      listen: addresses?.grpc ?? freePort,
      httpListen: addresses === undefined ? freePort : new URL(addresses.http).host,
      ...(outbox !== undefined && { outbox }),
    });
    const scheduler = await startTestScheduler({ now, log }, Clock);
    started.add({ drain: () => scheduler.close() });
    const trackers = [parseAddress(scheduler.address) as Address];
    const gateway = started.add(
      await startJobClient(settingsFor(jobClientSettings, config, { trackers }), { log, clock: scheduler.clock }),
    );
    const own = { trackers, group: undefined, namespace: undefined, disk: false };
    started.add(await startAgent(settingsFor(agentSettings, config, own), { log }));
    // Frameworks empty only the tables of their models, so the rows of an earlier test may still be there.
    if (outbox !== undefined) await emptyOutbox(outbox);
    const relay = startBuiltInRelay(config, scheduler.address, ['*'], log);
    if (relay !== undefined) started.add(relay);
    scheduler.checkOutside = async () => {
      await relay?.flush();
      return scheduler.tracker.outsideWork();
    };
    const served = { grpc: gateway.address, http: gateway.httpUrl ?? '' };
    return { scheduler, addresses: served, drain: () => started.drain() };
  } catch (error) {
    await started.drain();
    throw error;
  }
}
