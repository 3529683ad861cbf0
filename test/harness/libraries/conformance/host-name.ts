import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { connect, createServer, type Socket } from 'node:net';
import { systemPart } from '../../../kit/system-parts.ts';

const firstAddress = '127.0.0.2';
const serverAddress = '127.0.0.1';

/**
 * The host name of a server in a container: it vanishes with the container, and returns with another address. Only programs
 * from `wrap` know the name. At its first address, a relay passes the connections on to the server.
 */
export class HostName {
  static readonly text = 'gateway.lts.test';
  readonly #pathPrefix: string;
  readonly #relay = createServer();
  readonly #sockets = new Set<Socket>();

  /** @param pathPrefix start of the paths of the files that replace those in /etc */
  constructor(pathPrefix: string) {
    this.#pathPrefix = pathPrefix;
    // No lookup leaves this machine.
    writeFileSync(this.#pathOf('nsswitch.conf'), 'hosts: files\n');
    writeFileSync(this.#pathOf('resolv.conf'), 'nameserver 127.0.0.1\n');
    this.#pointTo(firstAddress);
  }

  /** Returns the HOST:PORT with this name for a server on 127.0.0.1. */
  async start(server: string): Promise<string> {
    const port = Number(server.split(':')[1]);
    this.#relay.on('connection', (caller) => {
      const target = connect(port, serverAddress);
      for (const socket of [caller, target]) this.#sockets.add(socket.on('error', () => undefined));
      caller.pipe(target).pipe(caller);
    });
    await once(this.#relay.listen(port, firstAddress), 'listening');
    return `${HostName.text}:${port}`;
  }

  /** Takes the name and its connections away. */
  remove(): void {
    this.#pointTo(undefined);
    this.#relay.close();
    for (const socket of this.#sockets) socket.destroy();
  }

  restore(): void {
    this.#pointTo(serverAddress);
  }

  /** Returns a command line that runs the program with these files in /etc. */
  wrap(program: readonly string[]): string[] {
    const files = ['hosts', 'nsswitch.conf', 'resolv.conf'];
    const binds = files.flatMap((name) => ['--bind', this.#pathOf(name), `/etc/${name}`]);
    return [systemPart('bwrap'), '--dev-bind', '/', '/', ...binds, ...program];
  }

  #pointTo(address: string | undefined): void {
    writeFileSync(this.#pathOf('hosts'), `127.0.0.1 localhost\n${address ? `${address} ${HostName.text}\n` : ''}`);
  }

  #pathOf(name: string): string {
    return `${this.#pathPrefix}.etc-${name}`;
  }
}
