import type { IncomingHttpHeaders } from 'node:http';

/**
 * Executor libraries that need special handling. The protocol does not name them, so their HTTP headers tell them apart.
 *
 *   go      xxl-job-executor-go keeps one state for each handler, and reports every result for its newest run.
 *   node    The package xxl-job confirms a kill at once, and reports the handler's end for the next run of the job id.
 *   python  pyxxl reads the timeout 0 as ten minutes.
 */
export type Library = 'go' | 'node' | 'python';

/** Recognizes a library by a registration. */
export function libraryOfRequest({ 'user-agent': agent = '' }: IncomingHttpHeaders): Library | undefined {
  if (agent.startsWith('Go-http-client/')) return 'go';
  if (agent.startsWith('axios/')) return 'node';
  return agent.startsWith('Python/') ? 'python' : undefined;
}

/** Recognizes a library by a reply, for executors that do not register. Go labels its JSON as plain text. */
export function libraryOfReply(headers: IncomingHttpHeaders): Library | undefined {
  if (String(headers['server']).startsWith('Python/')) return 'python';
  if (headers['x-powered-by'] === 'Express') return 'node';
  return headers['content-type']?.startsWith('text/plain') === true ? 'go' : undefined;
}
