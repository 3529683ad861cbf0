import { Client, type MethodDefinition } from '@grpc/grpc-js';
import { service } from 'grpc-health-check';
import { fromGrpcError } from '../errors/grpc-status.ts';
import { openClient } from './channel.ts';
import { unreadyHeader } from './health.ts';

const check = service['Check'] as MethodDefinition<{ service: string }, { status: string }>;

/** The status of a service by grpc.health.v1, such as SERVING. `deadline` is wall time. Rejects with an LtsError. */
export async function checkHealth(address: string, name: string, deadline: number, access?: string): Promise<string> {
  return (await askHealth(address, name, deadline, access)).status;
}

/** The status of a service, and the reason if the node is not ready. */
export interface HealthAnswer {
  status: string;
  unready: string;
}

/** The same as `checkHealth`, with the reason. */
export async function askHealth(
  address: string,
  name: string,
  deadline: number,
  access?: string,
): Promise<HealthAnswer> {
  let unready = '';
  const client = openClient(Client, address, access);
  try {
    return await new Promise((resolve, reject) => {
      const call = client.makeUnaryRequest(
        check.path,
        check.requestSerialize,
        check.responseDeserialize,
        { service: name },
        { deadline },
        (error, answer) => {
          if (error) reject(fromGrpcError(error));
          else resolve({ status: answer?.status ?? '', unready });
        },
      );
      call.on('metadata', (headers) => (unready = headers.get(unreadyHeader).join()));
    });
  } finally {
    client.close();
  }
}
