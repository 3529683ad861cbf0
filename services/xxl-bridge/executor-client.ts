import type { Socket } from 'node:net';
import { CallFailed } from '../../shared/calls/call-failed.ts';
import { sendRequest } from '../../shared/calls/http-request.ts';
import { startTls } from '../../shared/calls/network.ts';
import type { Routes } from '../../shared/calls/routes.ts';
import { destinationOf } from '../../shared/calls/targets.ts';
import { messageOf } from '../../shared/errors/lts-error.ts';
import type { Clock } from '../../shared/time/clock.ts';
import { type Library, libraryOfReply } from './libraries.ts';
import { appHeader, parseJson, readBody, type Reply, replySchema, tokenHeader } from './protocol.ts';

const callTimeoutMs = 10_000;
/** Maximum size of a reply. Only the log of a run comes near it. */
const maxReplyBytes = 8 * 1024 * 1024;

/** Error of a call that has certainly not reached the executor. */
export class NotSent extends CallFailed {}

/** Error of a connection that was refused or has no route. A timeout is none: a busy executor's backlog may be full. */
export class Unreachable extends NotSent {}

/** Error of a call whose path the executor does not serve. */
export class NoSuchPath extends NotSent {}

/** Error of a call whose reply is too large. */
export class ReplyTooLarge extends CallFailed {}

/** Where an executor is, and how it is called. */
export interface Endpoint {
  app: string;
  /** Ends with a slash. */
  url: URL;
  token: string;
  /** Path that starts a run. */
  runPath: 'run' | 'trigger';
  /** The library that the registration has shown. */
  library?: Library | undefined;
}

/** Calls one executor, each time on a new connection to a checked address. Follows no redirects. */
export class ExecutorClient {
  /** The newest registration. */
  endpoint: Endpoint;
  readonly #routes: Routes;
  readonly #clock: Clock;
  #replyLibrary: Library | undefined;

  constructor(endpoint: Endpoint, routes: Routes, clock: Clock) {
    this.endpoint = endpoint;
    this.#routes = routes;
    this.#clock = clock;
  }

  get library(): Library | undefined {
    return this.endpoint.library ?? this.#replyLibrary;
  }

  /** Sends a call once. Rejects with CallFailed. */
  async call(path: Endpoint['runPath'] | 'beat' | 'idleBeat' | 'kill' | 'log', body: object): Promise<Reply> {
    const { app, url: base, token } = this.endpoint;
    const url = new URL(path, base);
    const headers = { 'content-type': 'application/json;charset=UTF-8', [tokenHeader]: token, [appHeader]: app };
    const timeout = new AbortController();
    const timer = this.#clock.after(callTimeoutMs, () => timeout.abort());
    let socket: Socket | undefined;
    try {
      socket = await this.#connect(url, timeout.signal);
      const request = { url, method: 'POST', headers, body: Buffer.from(JSON.stringify(body)) };
      const response = await sendRequest(request, socket, timeout.signal);
      if (path === 'beat') this.#replyLibrary = libraryOfReply(response.headers);
      if (response.statusCode === 404) throw new NoSuchPath(`${url.href} answered with status 404`);
      if (response.statusCode !== 200) throw new CallFailed(`${url.href} answered with status ${response.statusCode}`);
      const text = await readBody(response, maxReplyBytes);
      if (text === undefined) throw new ReplyTooLarge(`${url.href} answered with more than 8 MiB`);
      const reply = parseJson(text, replySchema);
      if (reply === undefined) throw new CallFailed(`${url.href} did not answer like an executor of XXL-JOB`);
      return reply;
    } catch (error) {
      if (error instanceof ReplyTooLarge || error instanceof NoSuchPath) throw error;
      const why = timeout.signal.aborted ? `${url.href} has not answered within 10 s` : messageOf(error);
      if (socket !== undefined) throw new CallFailed(why);
      throw timeout.signal.aborted ? new NotSent(why) : new Unreachable(why);
    } finally {
      timer.cancel();
      socket?.destroy();
    }
  }

  async #connect(url: URL, signal: AbortSignal): Promise<Socket> {
    const route = await this.#routes.find(destinationOf(url));
    const socket = await this.#routes.open(route, signal);
    return url.protocol === 'https:' ? startTls(socket, route, url.host, signal) : socket;
  }
}
