/*
 * A process with the only JobTracker says so to workers, in a response header with the number of the port that answers.
 * While that port refuses connections, no job can go to another worker, and the next start waits a whole lease or grace
 * time. So such a worker lets its jobs run on.
 *
 * Other gateways and consoles pass on no headers, and a worker behind a proxy at another port ignores this one: their
 * refusals say nothing about the JobTracker.
 */
import type { IncomingMessage, ServerResponse } from 'node:http';
import { Metadata, type Server, type UntypedServiceImplementation } from '@grpc/grpc-js';

const aloneKey = 'lts-alone';
const announcingMethods = new Set(['WatchCluster', 'ExchangeTasks']);

type Services = Pick<Server, 'addService'>;
type Handler = (call: { sendMetadata(headers: Metadata): void }, ...more: unknown[]) => void;

/** Returns a server whose calls of workers have the header. */
export function announcingAlone(server: Services, port: number): Services {
  const headers = Metadata.fromHttp2Headers({ [aloneKey]: String(port) });
  const announcing =
    (handle: Handler): Handler =>
    (call, ...more) => {
      call.sendMetadata(headers);
      handle(call, ...more);
    };
  return {
    addService(service, handlers) {
      const entries = Object.entries(handlers).map(([name, handle]) => [
        name,
        announcingMethods.has(name) ? announcing(handle as Handler) : handle,
      ]);
      server.addService(service, Object.fromEntries(entries) as UntypedServiceImplementation);
    },
  };
}

/** Adds the header to a call of a worker over the JSON API. */
export function announceAloneOverHttp({ url, socket }: IncomingMessage, response: ServerResponse): void {
  if (url?.endsWith('/ExchangeTasks')) response.setHeader(aloneKey, String(socket.localPort));
}

/** Whether these response headers come from the only JobTracker's process, at the port of this address. */
export function saysAlone(headers: Metadata, address: string): boolean {
  return headers.get(aloneKey).some((port) => address.endsWith(`:${port.toString()}`));
}
