import { connect, createServer, type Server, type Socket } from 'node:net';

/** Direction of data: `up` to the server, `down` to the client. */
export type Direction = 'up' | 'down';

interface Pair {
  client: Socket;
  server: Socket | undefined;
}

/**
 * A TCP proxy on 127.0.0.1 that simulates faults of a network. A fault applies to existing and new connections until
 * `heal()`.
 */
export class TcpProxy {
  #target: number;
  readonly #server: Server;
  readonly #pairs = new Set<Pair>();
  #mode: 'pass' | 'refuse' | 'blackhole' = 'pass';
  #delayMs = 0;
  #bytesPerSecond = Infinity;
  /** Resolves when a throttled direction has sent all that it has got. */
  readonly #sent = { up: Promise.resolve(), down: Promise.resolve() };
  #swallow: { direction: Direction; when: (bytes: Buffer) => boolean } | undefined;
  #cutAfter: { direction: Direction; left: number } | undefined;
  /** Called with all data before any fault affects them. */
  tap: ((direction: Direction, bytes: Buffer) => void) | undefined;
  /** Number of connections so far. */
  accepted = 0;

  private constructor(target: number) {
    this.#target = target;
    this.#server = createServer((client) => this.#take(client));
  }

  /** Listens on a free port in front of a port of 127.0.0.1. */
  static async start(target: number): Promise<TcpProxy> {
    const proxy = new TcpProxy(target);
    await new Promise<void>((resolve, reject) => {
      proxy.#server.once('error', reject);
      proxy.#server.listen(0, '127.0.0.1', resolve);
    });
    return proxy;
  }

  /** Sends new connections to another port. */
  redirect(target: number): void {
    this.#target = target;
  }

  get port(): number {
    const address = this.#server.address();
    if (address === null || typeof address === 'string') throw new Error('the proxy does not listen');
    return address.port;
  }

  get connect(): string {
    return `127.0.0.1:${this.port}`;
  }

  /** Number of open connections. */
  get open(): number {
    return this.#pairs.size;
  }

  /** Resets all existing connections. */
  cut(): void {
    for (const pair of this.#pairs) this.#end(pair);
  }

  /** Resets all existing connections, and each new one at once. */
  refuse(): void {
    this.#mode = 'refuse';
    this.cut();
  }

  /** Accepts connections and data, but forwards nothing in either direction. */
  blackhole(): void {
    this.#mode = 'blackhole';
  }

  /** Forwards again, and leaves the connections that were accepted in a black hole without an answer. */
  passNew(): void {
    this.#mode = 'pass';
  }

  /** Ends the data to the client, and continues in the other direction. */
  halfClose(): void {
    for (const { client } of this.#pairs) client.end();
  }

  /** Limits the rate of each direction, behind a buffer of any size. */
  throttle(bytesPerSecond: number): void {
    this.#bytesPerSecond = bytesPerSecond;
  }

  /** Delays all data in both directions. */
  delay(delayMs: number): void {
    this.#delayMs = delayMs;
  }

  /** Forwards this many more bytes in one direction, then cuts that connection, once. */
  cutAfter(direction: Direction, bytes: number): void {
    this.#cutAfter = { direction, left: bytes };
  }

  /** Drops the next matching data and cuts their connection, once. */
  swallowOnce(direction: Direction, when: (bytes: Buffer) => boolean = () => true): void {
    this.#swallow = { direction, when };
  }

  /** Whether a fault that happens only once has happened. */
  get spent(): boolean {
    return this.#swallow === undefined && this.#cutAfter === undefined;
  }

  /** Ends all faults. Cuts the connections that were in a black hole. */
  heal(): void {
    if (this.#mode === 'blackhole') this.cut();
    this.#mode = 'pass';
    this.#delayMs = 0;
    this.#swallow = undefined;
    this.#cutAfter = undefined;
  }

  async stop(): Promise<void> {
    this.cut();
    await new Promise((resolve) => this.#server.close(resolve));
  }

  #take(client: Socket): void {
    this.accepted++;
    client.on('error', () => undefined);
    if (this.#mode === 'refuse') return void client.resetAndDestroy();
    const pair: Pair = { client, server: undefined };
    this.#pairs.add(pair);
    client.on('close', () => this.#end(pair));
    if (this.#mode === 'blackhole') return void client.resume();
    const server = connect({ port: this.#target, host: '127.0.0.1', allowHalfOpen: true });
    pair.server = server;
    server.on('error', () => this.#end(pair));
    server.on('close', () => this.#end(pair));
    server.on('end', () => client.end());
    client.on('end', () => server.end());
    client.on('data', (bytes: Buffer) => this.#pass(pair, 'up', bytes));
    server.on('data', (bytes: Buffer) => this.#pass(pair, 'down', bytes));
  }

  #pass(pair: Pair, direction: Direction, bytes: Buffer): void {
    if (this.#mode === 'blackhole') return;
    this.tap?.(direction, bytes);
    const takesMs = (1_000 * bytes.length) / this.#bytesPerSecond;
    if (takesMs > 0)
      return void (this.#sent[direction] = this.#sent[direction]
        .then(() => new Promise((resolve) => setTimeout(resolve, takesMs)))
        .then(() => this.#write(pair, direction, bytes)));
    if (this.#delayMs > 0) return void setTimeout(() => this.#write(pair, direction, bytes), this.#delayMs);
    this.#write(pair, direction, bytes);
  }

  #write(pair: Pair, direction: Direction, bytes: Buffer): void {
    const to = direction === 'up' ? pair.server : pair.client;
    if (to === undefined || to.destroyed || this.#mode === 'blackhole') return;
    if (this.#swallow?.direction === direction && this.#swallow.when(bytes)) {
      this.#swallow = undefined;
      return this.#end(pair);
    }
    if (this.#cutAfter?.direction === direction) {
      this.#cutAfter.left -= bytes.length;
      if (this.#cutAfter.left <= 0) {
        const rest = bytes.subarray(0, bytes.length + this.#cutAfter.left);
        this.#cutAfter = undefined;
        to.end(rest, () => this.#end(pair));
        return;
      }
    }
    to.write(bytes);
  }

  #end(pair: Pair): void {
    if (!this.#pairs.delete(pair)) return;
    pair.client.resetAndDestroy();
    pair.server?.destroy();
  }
}
