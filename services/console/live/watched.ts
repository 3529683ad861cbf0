import { rpcAt } from '../../../shared/access/rpc-table.ts';
import { LtsError } from '../../../shared/errors/lts-error.ts';
import { type UnaryMethod, unaryMethods } from '../../../shared/json-api/methods.ts';

/** Maximum number of calls that one page watches. */
const maxWatchedCalls = 20;

/** One call that a page watches. */
export interface Watched {
  /** The call as JSON, as the page sent it. */
  key: string;
  method: UnaryMethod;
  request: Buffer;
}

/** Reads `?watch=[["AdminService/ListQueues",{}], …]`. Only methods that change nothing can be watched. */
export function readWatched(text: string): Watched[] {
  let given: unknown;
  try {
    given = JSON.parse(text);
  } catch (error) {
    throw new LtsError('INVALID_ARGUMENT', 'watch is not JSON', { cause: error });
  }
  if (!Array.isArray(given) || given.length > maxWatchedCalls)
    throw new LtsError('INVALID_ARGUMENT', `watch is not a list of at most ${maxWatchedCalls} calls`);
  return given.map((call: unknown) => {
    const [name, request] = Array.isArray(call) ? (call as unknown[]) : [];
    const path = `/lts.v1.${String(name)}`;
    const method = unaryMethods.get(path);
    if (method === undefined || rpcAt(path)?.effect !== 'read')
      throw new LtsError('INVALID_ARGUMENT', `${String(name).slice(0, 100)} cannot be watched`);
    return { key: JSON.stringify(call), method, request: method.encode(request ?? {}) };
  });
}
