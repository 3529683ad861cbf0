import { once } from 'node:events';
import { createServer, type IncomingMessage, type RequestListener, type Server, type ServerResponse } from 'node:http';
import { createServer as createTlsServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { json } from 'node:stream/consumers';

/** The versions of XXL-JOB that differ on the wire. 2.3 stands for all up to 3.2, and 3.3 for 3.4. */
export const versions = ['2.2', '2.3', '3.3', '3.5'] as const;
export type Version = (typeof versions)[number];

type Body = Record<string, unknown>;
export interface WireReply {
  code: number;
  msg?: string;
}

/** A run that the executor has accepted. It goes on until the test ends it. */
export interface WireRun {
  request: Body;
  lines: string[];
  isKilled: boolean;
  /** Ends the run, and sends its callback. Resolves with the reply of the last admin that was asked. */
  end(code: number, message?: unknown): Promise<WireReply>;
}

/** An executor that speaks one version strictly, written from a description of the protocol. */
export class WireExecutor {
  readonly runs: WireRun[] = [];
  /** The paths of all calls. */
  readonly calls: string[] = [];
  /** Replaces the answer to a call if it returns true. */
  intercept: ((path: string, response: ServerResponse, handle: () => WireReply) => boolean) | undefined;
  admins: readonly string[];
  userAgent = 'Java/17';
  /** Maximum number of lines in a page of a log. */
  pageLines = Infinity;
  readonly #version: Version;
  readonly #app: string;
  readonly #token: string;
  readonly #busy = new Map<unknown, WireRun>();
  readonly #server: Server;
  #port = 0;

  constructor(
    version: Version,
    app: string,
    token: string,
    admins: readonly string[],
    tls?: { cert: string; key: string },
  ) {
    const answer: RequestListener = (request, response) => void this.#answer(request, response);
    this.#server = tls === undefined ? createServer(answer) : createTlsServer(tls, answer);
    this.#version = version;
    this.#app = app;
    this.#token = token;
    this.admins = admins;
  }

  get nodeId(): string {
    return `127.0.0.1:${this.#port}`;
  }

  async listen(port = this.#port): Promise<this> {
    await once(this.#server.listen(port, '127.0.0.1'), 'listening');
    this.#port = (this.#server.address() as AddressInfo).port;
    return this;
  }

  /** Closes the port. Its runs go on. */
  close(): void {
    this.#server.close();
    this.#server.closeAllConnections();
  }

  register(call: 'registry' | 'registryRemove' = 'registry', url = `http://${this.nodeId}/`): Promise<WireReply> {
    return this.send(call, { registryGroup: 'EXECUTOR', registryKey: this.#app, registryValue: url });
  }

  /** Calls the admins in their order until one answers with the code 200. */
  async send(call: string, body: unknown): Promise<WireReply> {
    const headers = {
      'user-agent': this.userAgent,
      'XXL-JOB-ACCESS-TOKEN': this.#token,
      ...(this.#version === '3.5' && { 'XXL-JOB-APPNAME': this.#app }),
    };
    let reply: WireReply = { code: 500 };
    for (const admin of this.admins) {
      reply = await fetch(`http://${admin}/xxl-job-admin/api/${call}`, {
        method: 'POST',
        headers,
        body: JSON.stringify(body),
      })
        .then((response) => response.json() as Promise<WireReply>)
        .catch((error: unknown) => ({ code: 500, msg: String(error) }));
      if (reply.code === 200) break;
    }
    return reply;
  }

  async #answer(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const { url: path = '', headers } = request;
    const body = (await json(request).catch(() => ({}))) as Body;
    this.calls.push(path);
    const isAllowed =
      headers['xxl-job-access-token'] === this.#token &&
      (this.#version !== '3.5' || headers['xxl-job-appname'] === this.#app);
    const handle = (): WireReply => (isAllowed ? this.#handle(path, body) : { code: 500, msg: 'wrong token' });
    if (this.intercept?.(path, response, handle) === true) return;
    response.writeHead(200, { 'content-type': 'text/html;charset=UTF-8' }).end(JSON.stringify(handle()));
  }

  #handle(path: string, body: Body): WireReply {
    const run = this.#busy.get(body['jobId']);
    switch (path) {
      case '/beat':
        return { code: 200 };
      case '/idleBeat':
        return run === undefined ? { code: 200 } : { code: 500, msg: 'busy' };
      case '/kill':
        if (run !== undefined) run.isKilled = true;
        this.#busy.delete(body['jobId']);
        return { code: 200 };
      case '/log':
        return this.#log(body);
      case this.#version === '3.5' ? '/trigger' : '/run':
        return this.#start(body);
      default:
        return { code: 500, msg: `no such path: ${path}` };
    }
  }

  get #timeKey(): string {
    return this.#version === '3.5' ? 'logDateTime' : 'logDateTim';
  }

  #log(body: Body): WireReply {
    const { lines = [] } =
      this.runs.find(
        ({ request }) => request['logId'] === body['logId'] && request['logDateTime'] === body[this.#timeKey],
      ) ?? {};
    const fromLineNum = body['fromLineNum'] as number;
    const toLineNum = Math.min(lines.length, fromLineNum - 1 + this.pageLines);
    const logContent = lines.slice(fromLineNum - 1, toLineNum).map((line) => `${line}\n`);
    const page = { fromLineNum, toLineNum, logContent: logContent.join(''), isEnd: false };
    return { code: 200, [this.#version < '3.3' ? 'content' : 'data']: page };
  }

  #start(request: Body): WireReply {
    const { jobId, logId, logDateTime, executorHandler } = request;
    if (executorHandler === 'unknown') return { code: 500, msg: 'there is no handler [unknown]' };
    const end = (code: number, msg?: unknown): Promise<WireReply> => {
      if (this.#busy.get(jobId) === run) this.#busy.delete(jobId);
      const result = this.#version === '2.2' ? { executeResult: { code, msg } } : { handleCode: code, handleMsg: msg };
      const callbackList = [{ logId, [this.#timeKey]: logDateTime, ...result }];
      return this.send('callback', this.#version === '3.5' ? { callbackList } : callbackList);
    };
    const run: WireRun = { request, lines: [], isKilled: false, end };
    this.#busy.set(jobId, run);
    this.runs.push(run);
    return { code: 200 };
  }
}
