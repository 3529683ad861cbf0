import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { type sendUnaryData, type ServerUnaryCall, status } from '@grpc/grpc-js';
import { contract } from '../../shared/grpc/contract.ts';
import { createServer as createGrpcServer, listen } from '../../shared/grpc/listen.ts';
import { addReflection } from '../../shared/grpc/reflection.ts';

/** The method of the gRPC server. Its answer has the metadata as JSON; a `task_id` is the name of an error code to fail with. */
export const echoMethod = 'lts.v1.JobService/CancelJob';

/** A web server and a gRPC server that repeat what they get, as careless services do. */
export interface EchoServers {
  /** `/404` answers with this status. A redirect leads to the parameter `to`, followed by the whole query. */
  web: string;
  grpc: string;
  /** Address and headers, or the metadata, of each call as JSON. */
  received: string[];
  stop(): void;
}

export async function startEchoServers(): Promise<EchoServers> {
  const received: string[] = [];
  const web = createServer(({ url = '', headers }, response) => {
    const { pathname, search, searchParams } = new URL(url, 'http://echo');
    const text = JSON.stringify({ url, headers });
    received.push(text);
    const location = `${searchParams.get('to') ?? '/200'}${search}`;
    response.writeHead(Number(pathname.split('/')[1]) || 200, { location }).end(text);
  });
  await once(web.listen(0, '127.0.0.1'), 'listening');
  const grpc = createGrpcServer();
  const cancelJob = (call: ServerUnaryCall<{ task_id: string }, object>, done: sendUnaryData<object>): void => {
    const text = JSON.stringify(call.metadata.getMap());
    received.push(text);
    const code = status[call.request.task_id as keyof typeof status] as status | undefined;
    if (code === undefined) done(null, { schedule_id: text });
    else done({ code, details: text });
  };
  grpc.addService(contract.JobService.service, { cancelJob });
  addReflection(grpc, ['lts.v1.JobService']);
  return {
    web: `127.0.0.1:${(web.address() as AddressInfo).port}`,
    grpc: `127.0.0.1:${await listen(grpc, '127.0.0.1', 0)}`,
    received,
    stop: () => {
      web.close().closeAllConnections();
      grpc.forceShutdown();
    },
  };
}
