import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { JobClient } from '../../../services/job-client/index.ts';
import { startSample } from '../../../services/sample/app.ts';
import { type RunningStandalone, startStandalone } from '../../../services/standalone/app.ts';
import { standaloneSettings } from '../../../services/standalone/config.ts';
import { loadSettings } from '../../../shared/config/load-settings.ts';
import { silentLogger } from '../../../shared/log/logger.ts';
import { eventually } from '../../kit/eventually.ts';

/** A small cluster, for use in a browser. */
export interface ConsoleCluster {
  suite: RunningStandalone;
  client: JobClient;
  /** Address of the console, with a slash at the end. */
  url: string;
  stop(): Promise<void>;
}

async function startCluster(start: typeof startStandalone, flags: Record<string, unknown>): Promise<ConsoleCluster> {
  const dataDir = mkdtempSync(join(tmpdir(), 'lts-console-'));
  const free = { listen: '127.0.0.1:0', trackerListen: '127.0.0.1:0', consoleListen: '127.0.0.1:0' };
  const config = loadSettings(standaloneSettings, { flags: { ...free, dataDir, ...flags }, env: {} }).values;
  const suite = await start(config, { log: silentLogger });
  // The tracker refuses streams until it is elected, and a light worker does not reconnect.
  await eventually(() => /^lts_partitions_owned\S* [1-9]/m.test(suite.metrics()), { what: 'the tracker is elected' });
  const client = new JobClient({ gateway: suite.address, submitTimeout: 120_000 });
  return {
    suite,
    client,
    url: suite.consoleUrl ?? '',
    stop: async () => {
      await client.close();
      await suite.drain();
      rmSync(dataDir, { recursive: true, force: true });
    },
  };
}

/** Starts a cluster without any data. */
export function startEmptyCluster(flags: Record<string, unknown> = {}): Promise<ConsoleCluster> {
  return startCluster(startStandalone, flags);
}

/** Starts the shop of `lts standalone --sample`. Its group without a worker is a problem after the grace time. */
export function startSampleCluster(): Promise<ConsoleCluster> {
  return startCluster(startSample, { lostAfter: '3s', shutdownGrace: '3s' });
}
