// System parts: python.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { expect, it, onTestFinished } from 'vitest';
import { openOutsideClient } from '../../../shared/grpc/outside-client.ts';
import { systemPart } from '../../kit/system-parts.ts';

/** A server with the defaults of gRPC, which ends a connection after a few pings within five minutes. */
const program = `
import grpc, time
from concurrent.futures import ThreadPoolExecutor
server = grpc.server(ThreadPoolExecutor(1))
close = grpc.unary_unary_rpc_method_handler(lambda request, context: time.sleep(60) or b"closed")
server.add_generic_rpc_handlers([grpc.method_handlers_generic_handler("Books", {"Close": close})])
port = server.add_insecure_port("127.0.0.1:0")
server.start()
print(port, flush=True)
server.wait_for_termination()`;

it('a call of a minute to a gRPC server in Python gets its answer', async () => {
  const server = spawn(systemPart('python'), ['-c', program]);
  onTestFinished(() => void server.kill('SIGKILL'));
  const port = Number(String(await once(server.stdout, 'data')));
  const client = openOutsideClient({
    host: '127.0.0.1',
    port,
    peer: { addresses: ['127.0.0.1'], port },
    plainText: true,
  });
  onTestFinished(() => client.close());
  const answer = new Promise((resolve) => {
    client.makeUnaryRequest(
      '/Books/Close',
      () => Buffer.alloc(0),
      String,
      {},
      (error, text) => resolve(error ?? text),
    );
  });
  expect(await answer).toBe('closed');
});
