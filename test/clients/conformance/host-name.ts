import { writeFileSync } from 'node:fs';
import { systemPart } from '../../kit/system-parts.js';

/** A host name for 127.0.0.1 that can vanish, as that of a stopped container does. Only programs from `wrap` know it. */
export class HostName {
  static readonly text = 'gateway.lts.test';
  readonly #pathPrefix: string;

  /** @param pathPrefix start of the paths of the files that replace those in /etc */
  constructor(pathPrefix: string) {
    this.#pathPrefix = pathPrefix;
    // No lookup leaves this machine.
    writeFileSync(this.#pathOf('nsswitch.conf'), 'hosts: files\n');
    writeFileSync(this.#pathOf('resolv.conf'), 'nameserver 127.0.0.1\n');
    this.restore();
  }

  remove(): void {
    writeFileSync(this.#pathOf('hosts'), '127.0.0.1 localhost\n');
  }

  restore(): void {
    writeFileSync(this.#pathOf('hosts'), `127.0.0.1 localhost\n127.0.0.1 ${HostName.text}\n`);
  }

  /** Returns a command line that runs the program with these files in /etc. */
  wrap(program: readonly string[]): string[] {
    const binds = ['hosts', 'nsswitch.conf', 'resolv.conf'].map((name) => [
      '--bind',
      this.#pathOf(name),
      `/etc/${name}`,
    ]);
    return [systemPart('bwrap'), '--dev-bind', '/', '/', ...binds.flat(), ...program];
  }

  #pathOf(name: string): string {
    return `${this.#pathPrefix}.etc-${name}`;
  }
}
