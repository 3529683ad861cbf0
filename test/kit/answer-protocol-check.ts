import type { IncomingHttpHeaders, ServerHttp2Stream } from 'node:http2';

/** Lets a hand-made HTTP/2 server pass the check that clients make first. Returns whether the stream was that check. */
export function answerProtocolCheck(stream: ServerHttp2Stream, headers: IncomingHttpHeaders): boolean {
  if (headers[':path'] !== '/lts.v1.ProtocolService/CheckProtocol') return false;
  stream.on('error', () => undefined).resume();
  stream.respond({ 'content-type': 'application/grpc' }, { waitForTrailers: true });
  stream.on('wantTrailers', () => stream.sendTrailers({ 'grpc-status': 0 })).end(Buffer.alloc(5));
  return true;
}
