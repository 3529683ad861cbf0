import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { JobClient } from '../../../../services/job-client/index.ts';
import { createAccess } from '../../../kit/access-folder.ts';
import { lts } from '../../../kit/lts.ts';
import { lastingPort } from '../../../kit/ports.ts';
import { ServiceProcess } from '../../../kit/service-process.ts';
import { buildRelease } from '../../../upgrade/build-release.ts';
import { HostName } from './host-name.ts';

/**
 * `older` is release 0.25.0, which lacks the check of the protocol.
 * `patient` waits an hour for a silent worker, and `impatient` five seconds.
 */
export type ServerKind = 'plain' | 'tls' | 'older' | 'patient' | 'impatient';

/** Returns the folder of that release. The first call blocks while it builds, so make it before any test runs. */
export const olderRelease = (): string => buildRelease('3089d245');

const freeAddress = async (): Promise<string> => `127.0.0.1:${await lastingPort()}`;

/** A process of `lts standalone` that keeps its addresses over a restart. */
export class Server {
  readonly folder = mkdtempSync(join(tmpdir(), 'lts-conformance-'));
  readonly access: string | undefined;
  readonly #kind: ServerKind;
  readonly #options: readonly string[];
  #process: ServiceProcess | undefined;
  addresses = { json: '', grpc: '', stream: '' };
  client!: JobClient;

  /** @param options further words of the command */
  constructor(kind: ServerKind = 'plain', options: readonly string[] = []) {
    this.#options = options;
    this.#kind = kind;
    this.access = kind === 'tls' ? join(this.folder, 'access') : undefined;
  }

  async start(): Promise<void> {
    this.addresses = { json: await freeAddress(), grpc: await freeAddress(), stream: await freeAddress() };
    if (this.access) await createAccess(this.access, { narrow: 'work:g*' });
    const access = this.access && join(this.access, 'admin');
    await this.launch();
    this.client = new JobClient({ gateway: this.addresses.grpc, access, submitTimeout: 120_000 });
  }

  async launch(kind = this.#kind): Promise<void> {
    const { json, grpc, stream } = this.addresses;
    const words = ['standalone', '--listen', grpc, '--tracker-listen', stream, '--console-listen', json];
    words.push('--data-dir', join(this.folder, 'data'), ...(this.access ? ['--access', this.access] : []));
    if (kind === 'patient') words.push('--lost-after', '1h', '--allowed-hosts', HostName.text);
    if (kind === 'impatient') words.push('--lost-after', '5s');
    this.#process = new ServiceProcess([...words, ...this.#options], {}, kind === 'older' ? olderRelease() : undefined);
    await this.#process.says('Ctrl+C');
  }

  /** Runs a command, which must succeed, and returns its output. */
  async lts(...words: string[]): Promise<string> {
    const { code, out, err } = await lts([...words, '--target', this.addresses.grpc]);
    if (code !== 0) throw new Error(err);
    return out;
  }

  async stop(): Promise<void> {
    await this.#process?.stop();
  }

  async kill(): Promise<void> {
    this.#process?.kill();
    await this.#process?.exited();
  }

  async close(): Promise<void> {
    await this.client?.close();
    await this.kill();
    rmSync(this.folder, { recursive: true, force: true, maxRetries: 5 });
  }
}
