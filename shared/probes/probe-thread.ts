import { createServer, type IncomingMessage } from 'node:http';
import type { AddressInfo } from 'node:net';
import { BroadcastChannel, parentPort, workerData } from 'node:worker_threads';
import type { Address } from '../config/address.ts';
import { systemClock } from '../time/clock.ts';
import { type Phase, probeChannel, type ProbeReport, type ServiceHealth } from './probe-reports.ts';

/*
 * The HTTP probes have a thread of their own, because a runner may block the main thread of a healthy worker. Each
 * service reports from the thread that does its work, so one that hangs is noticed by its silence.
 */

const maxSilenceMs = 5_000;
const loopback = /^(?:::1$|(?:::ffff:)?127\.)/;
const services = new Map<string, ServiceHealth & { heardAt: number }>();
let phase: Phase = 'starting';

new BroadcastChannel(probeChannel).onmessage = (event): void => {
  const report = (event as { data: ProbeReport }).data;
  if ('phase' in report) phase = report.phase;
  else if (report.health === undefined) services.delete(report.id);
  else services.set(report.id, { ...report.health, heardAt: systemClock.monotonic() });
};

function whyNotLive(): string | undefined {
  return Array.from(services.values(), ({ heardAt, failure }) =>
    systemClock.monotonic() - heardAt > maxSilenceMs
      ? `a thread has been blocked for over ${maxSilenceMs} ms`
      : failure,
  ).find(Boolean);
}

function whyNotReady(): string | undefined {
  if (phase !== 'running') return `it is ${phase}`;
  return whyNotLive() ?? Array.from(services.values(), ({ unready }) => unready).find(Boolean);
}

function reply({ url = '', socket }: IncomingMessage): [status: number, text: string] {
  const [path] = url.split('?');
  if (path !== '/healthz' && path !== '/readyz') return [404, 'only /healthz and /readyz are served here'];
  const why = path === '/healthz' ? whyNotLive() : whyNotReady();
  if (why === undefined) return [200, 'ok'];
  // Reasons name groups and addresses, and this port asks for no token.
  return [503, loopback.test(socket.remoteAddress ?? '') ? why : 'not ok'];
}

const server = createServer((request, response) => {
  const [status, text] = reply(request);
  response.writeHead(status, { 'content-type': 'text/plain; charset=utf-8' }).end(`${text}\n`);
});
server.listen(workerData as Address, () => parentPort?.postMessage((server.address() as AddressInfo).port));
