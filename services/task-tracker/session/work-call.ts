import { type ClientDuplexStream } from '@grpc/grpc-js';
import { rawContract } from '../../../shared/grpc/contract.ts';
import type { WorkRequest } from '../../../shared/grpc/generated/lts/v1/WorkRequest.ts';
import type { WorkResponse__Output } from '../../../shared/grpc/generated/lts/v1/WorkResponse.ts';
import { openStreamClient } from '../../../shared/grpc/channel.ts';

/** An open Work call. Jobs in it are bytes. */
export interface WorkCall {
  stream: ClientDuplexStream<WorkRequest, WorkResponse__Output>;
  /** Ends the call, if it has not ended, and its connection. */
  close(): void;
}

/** Opens a Work call to a tracker, on a connection of its own. */
export function openWorkCall(address: string, access?: string): WorkCall {
  const client = openStreamClient(rawContract.WorkerService, address, access);
  const stream = client.Work();
  return {
    stream,
    close: () => {
      stream.cancel();
      client.close();
    },
  };
}
