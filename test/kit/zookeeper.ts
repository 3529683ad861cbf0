import { type ChildProcess, spawn } from 'node:child_process';
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { connect } from 'node:net';
import { tmpdir } from 'node:os';
import { delimiter, dirname, join } from 'node:path';
import { eventually } from './eventually.ts';
import { lastingPort } from './ports.ts';
import { systemPart } from './system-parts.ts';

/** Debian's jar does not name the libraries for TLS, without which the server closes all connections. */
function classPath(): string {
  const jar = systemPart('zookeeper');
  return [jar, ...['netty-codec.jar', 'netty-resolver.jar'].map((name) => join(dirname(jar), name))].join(delimiter);
}

export interface ZooKeeperServerOptions {
  /** Unit of time of the server, in milliseconds: sessions have 2 to 20 of it. Default 250. */
  tickMs?: number;
  /** Whether sessions without a digest login are closed. */
  requiresLogin?: boolean;
  /** Class path of another release. Default: that of the installed one. */
  classPath?: string;
  /** Serves TLS on a second port. */
  tls?: {
    /** The server's certificate with its key, as PEM texts. */
    certificate: string;
    key: string;
    /** Certificate of the authority of its clients. */
    authority: string;
    /** Whether clients need a certificate. Default true, as in ZooKeeper. */
    wantsCertificate?: boolean;
  };
}

/** A real ZooKeeper server of its own, on 127.0.0.1, with its data in a temporary folder. */
export class ZooKeeperServer {
  readonly port: number;
  /** Port for TLS; 0 without it. */
  readonly securePort: number;
  readonly #folder: string;
  /** Number of the server in its ensemble. */
  readonly #id: number | undefined;
  readonly #classPath: string;
  #process: ChildProcess | undefined;
  #output = '';

  private constructor(port: number, securePort: number, folder: string, id: number | undefined, jars: string) {
    this.port = port;
    this.securePort = securePort;
    this.#folder = folder;
    this.#id = id;
    this.#classPath = jars;
  }

  /** Starts one and waits until it serves. */
  static async start(options: ZooKeeperServerOptions = {}): Promise<ZooKeeperServer> {
    const server = await ZooKeeperServer.#prepare(await lastingPort(), options);
    await server.restart();
    return server;
  }

  /** Starts several that form one ensemble and waits until they serve. */
  static async startEnsemble(count: number, options: ZooKeeperServerOptions = {}): Promise<ZooKeeperServer[]> {
    const peers: string[] = ['initLimit=20', 'syncLimit=8'];
    for (let id = 1; id <= count; id++)
      peers.push(`server.${id}=127.0.0.1:${await lastingPort()}:${await lastingPort()}`);
    const servers: ZooKeeperServer[] = [];
    for (let id = 1; id <= count; id++)
      servers.push(await ZooKeeperServer.#prepare(await lastingPort(), options, peers, id));
    await Promise.all(servers.map((server) => server.restart()));
    return servers;
  }

  static async #prepare(
    port: number,
    options: ZooKeeperServerOptions,
    peers: string[] = [],
    id?: number,
  ): Promise<ZooKeeperServer> {
    const folder = await mkdtemp(join(tmpdir(), 'lts-zookeeper-'));
    const lines = [
      `tickTime=${options.tickMs ?? 250}`,
      `dataDir=${join(folder, 'data')}`,
      `clientPort=${port}`,
      'clientPortAddress=127.0.0.1',
      'admin.enableServer=false',
      '4lw.commands.whitelist=srvr,mntr,cons,wchs',
      'maxClientCnxns=0',
      ...peers,
      ...(options.requiresLogin ? ['enforce.auth.enabled=true', 'enforce.auth.schemes=digest'] : []),
    ];
    const securePort = options.tls === undefined ? 0 : await lastingPort();
    if (options.tls !== undefined) lines.push(...(await prepareTls(folder, securePort, options.tls)));
    await writeFile(join(folder, 'zoo.cfg'), `${lines.join('\n')}\n`);
    return new ZooKeeperServer(port, securePort, folder, id, options.classPath ?? classPath());
  }

  get connect(): string {
    return `127.0.0.1:${this.port}`;
  }

  /** Connection string for TLS. The certificate must be valid for localhost. */
  get secureConnect(): string {
    return `localhost:${this.securePort}`;
  }

  get pid(): number {
    if (this.#process?.pid === undefined) throw new Error('ZooKeeper does not run');
    return this.#process.pid;
  }

  /** Starts the process on the same port with the same data, when it does not run. */
  async restart(): Promise<void> {
    if (this.#process !== undefined) return;
    await mkdir(join(this.#folder, 'data'), { recursive: true });
    if (this.#id !== undefined) await writeFile(join(this.#folder, 'data', 'myid'), `${this.#id}`);
    const flags = [
      '-Xmx128m',
      '-XX:+UseSerialGC',
      '-XX:TieredStopAtLevel=1',
      '-XX:-UsePerfData',
      '-Dzookeeper.jmx.log4j.disable=true',
      '-Dzookeeper.forceSync=no',
    ];
    const child = spawn(
      systemPart('java'),
      [
        ...flags,
        '-cp',
        this.#classPath,
        'org.apache.zookeeper.server.quorum.QuorumPeerMain',
        join(this.#folder, 'zoo.cfg'),
      ],
      {
        stdio: ['ignore', 'pipe', 'pipe'],
      },
    );
    this.#process = child;
    const atExit = (): void => void child.kill('SIGKILL');
    process.once('exit', atExit);
    child.once('exit', () => process.off('exit', atExit));
    const keep = (text: Buffer): void => {
      this.#output = (this.#output + text.toString()).slice(-4_000);
    };
    child.stdout.on('data', keep);
    child.stderr.on('data', keep);
    const up = await eventually(
      async () => child.exitCode !== null || child.signalCode !== null || (await answers(this.port)),
      {
        everyMs: 50,
        what: 'ZooKeeper serves',
      },
    ).catch(() => false);
    if (up && child.exitCode === null && child.signalCode === null) return;
    await this.kill();
    throw new Error(`ZooKeeper did not start on port ${this.port}: ${this.#output}`);
  }

  /**
   * Returns the server's answer to a four-letter word: `srvr`, `mntr`, `cons` (its connections) or `wchs` (a summary of
   * its watches).
   */
  tell(word: 'srvr' | 'mntr' | 'cons' | 'wchs'): Promise<string> {
    return new Promise((resolve, reject) => {
      let text = '';
      const socket = connect(this.port, '127.0.0.1', () => socket.write(word));
      socket.setTimeout(2_000, () => socket.destroy(new Error(`ZooKeeper did not answer ${word} within 2 s`)));
      socket.on('data', (part) => (text += part.toString()));
      socket.on('error', reject);
      socket.on('end', () => resolve(text));
    });
  }

  /** Number of writes since the start of its epoch, by its own counter: sessions, nodes and data. */
  async writes(): Promise<number> {
    const zxid = /Zxid: 0x([0-9a-f]+)/.exec(await this.tell('srvr'))?.[1];
    if (zxid === undefined) throw new Error('ZooKeeper tells no Zxid');
    return Number(BigInt(`0x${zxid}`) & 0xffff_ffffn);
  }

  /** Pauses the process with SIGSTOP. Its connections stay open without answers. */
  pause(): void {
    process.kill(this.pid, 'SIGSTOP');
  }

  /** Continues the process with SIGCONT. */
  resume(): void {
    process.kill(this.pid, 'SIGCONT');
  }

  /** Kills the process and keeps its data. */
  async kill(): Promise<void> {
    const child = this.#process;
    this.#process = undefined;
    if (child === undefined || child.exitCode !== null || child.signalCode !== null) return;
    const gone = new Promise((resolve) => child.once('exit', resolve));
    child.kill('SIGKILL');
    await gone;
  }

  /** Deletes its data while it is stopped. */
  async wipe(): Promise<void> {
    await rm(join(this.#folder, 'data'), { recursive: true, force: true });
  }

  /** Stops the server and deletes its data. */
  async stop(): Promise<void> {
    await this.kill();
    await rm(this.#folder, { recursive: true, force: true });
  }
}

/** Writes the certificates, and returns the lines of the configuration that name them. */
async function prepareTls(
  folder: string,
  port: number,
  { certificate, key, authority, wantsCertificate = true }: NonNullable<ZooKeeperServerOptions['tls']>,
): Promise<string[]> {
  const [keyStore, trustStore] = [join(folder, 'server.pem'), join(folder, 'authority.pem')];
  await writeFile(keyStore, `${key}\n${certificate}\n`);
  await writeFile(trustStore, authority);
  return [
    `secureClientPort=${port}`,
    'secureClientPortAddress=127.0.0.1',
    'serverCnxnFactory=org.apache.zookeeper.server.NettyServerCnxnFactory',
    `ssl.keyStore.location=${keyStore}`,
    `ssl.trustStore.location=${trustStore}`,
    `ssl.clientAuth=${wantsCertificate ? 'need' : 'none'}`,
  ];
}

/** Whether the server accepts sessions. Its port opens before that. */
function answers(port: number): Promise<boolean> {
  return new Promise((resolve) => {
    const socket = connect(port, '127.0.0.1');
    const done = (result: boolean): void => {
      socket.destroy();
      resolve(result);
    };
    socket.setTimeout(1_000, () => done(false));
    socket.on('error', () => done(false));
    socket.on('close', () => done(false));
    socket.on('data', () => done(true));
    // A handshake for an unknown session. A server that serves answers that the session has expired.
    const request = Buffer.alloc(4 + 44);
    request.writeInt32BE(44, 0);
    request.writeInt32BE(4_000, 16);
    request.writeInt32BE(1, 20);
    request.writeInt32BE(1, 24);
    request.writeInt32BE(16, 28);
    socket.on('connect', () => socket.write(request));
  });
}
