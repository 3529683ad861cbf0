import type { Cluster } from '../cluster/wire.ts';
import type { Core } from '../core/wire.ts';
import type { FailureHandlers } from '../features/failure-handlers/failure-handlers.ts';
import type { Schedules } from '../features/schedules/wire.ts';
import type { Shards } from '../features/shards/wire.ts';
import { Alerts } from './alerts/alerts.ts';
import { TrackerMetrics } from './metrics.ts';
import { listedProblems } from './problems/overview.ts';
import { ProblemWatch } from './problems/problem-watch.ts';
import { registryFaults } from './problems/tracker-problems.ts';
import { Releases } from './statistics/releases.ts';
import type { RunCounter } from './statistics/run-counter.ts';
import { DiskForecast } from './status/disk-forecast.ts';
import { LimitSetting } from './status/limit-setting.ts';
import { GatewayList } from './status/nodes/gateway-list.ts';
import { OpenServers } from './status/open-servers.ts';
import type { TrackerLife, TrackerPorts } from '../tracker-ports.ts';

/** The components that count, find problems, send notices and serve operators. */
export interface Operations {
  counter: RunCounter;
  releases: Releases;
  limits: LimitSetting;
  forecast: DiskForecast;
  openServers: OpenServers;
  gateways: GatewayList;
  registryFaults: () => Map<string, string>;
  problems: ProblemWatch;
  alerts: Alerts;
  metrics: TrackerMetrics;
}

type Lower = Core & Cluster & Schedules & Shards & { counter: RunCounter; failureHandlers: FailureHandlers };

export function wireOperations(lower: Lower, ports: TrackerPorts, life: TrackerLife): Operations {
  const { config, incarnation, newId, sendNotice, consoleUrl = () => '' } = ports;
  const { registry, catalog, view, counter, clock } = lower;
  const sizes = { retentionMs: config.retention, maxBytes: config.retentionSize, reserveBytes: config.diskReserve };
  const status = {
    counter,
    releases: new Releases(lower),
    limits: new LimitSetting(lower),
    forecast: new DiskForecast({ ...lower, ...sizes }),
    openServers: new OpenServers(registry),
    gateways: new GatewayList(clock),
    registryFaults: (): Map<string, string> => registryFaults(catalog, view, clock.now()),
  };
  const deps = { ...lower, ...status };
  const problems = new ProblemWatch({
    ...deps,
    stallMs: config.stallAfter,
    graceMs: config.grace,
    probeAddress: registry.kind === 'postgres' ? ports.probeAddress : undefined,
    onRound: () => alerts.round(),
  });
  const isLive = (each: string): boolean => life.isLive(each);
  const alerts: Alerts = new Alerts({ ...deps, problems, incarnation, isLive, newId, sendNotice, consoleUrl });
  const metrics = new TrackerMetrics({
    ...deps,
    problems: () => listedProblems(problems.overview().problems),
    notifications: () => alerts.sender.countsOf(catalog.entries('channel').keys()),
  });
  return { ...status, problems, alerts, metrics };
}
