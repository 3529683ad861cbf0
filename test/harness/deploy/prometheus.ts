import { spawnSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { eventually } from '../../kit/eventually.ts';
import { OwnServer, serverFolder } from '../../kit/own-server.ts';
import { lastingPort } from '../../kit/ports.ts';
import { systemPart } from '../../kit/system-parts.ts';

/** A series in the result of a query. */
export interface Sample {
  labels: Record<string, string>;
  value: number;
}

/** Runs promtool, and returns its exit code and all its output. */
export function promtool(args: readonly string[], input = ''): { code: number | null; output: string } {
  const program = join(systemPart('prometheus'), 'promtool');
  const { status, stdout, stderr } = spawnSync(program, args, { input, encoding: 'utf8' });
  return { code: status, output: stdout + stderr };
}

/** A private Prometheus server. */
export class Prometheus {
  readonly #server: OwnServer;
  readonly #url: string;

  private constructor(server: OwnServer, url: string) {
    this.#server = server;
    this.#url = url;
  }

  /** @param config the content of its configuration file */
  static async start(config: object): Promise<Prometheus> {
    const folder = serverFolder('prometheus');
    const address = `127.0.0.1:${await lastingPort()}`;
    writeFileSync(join(folder, 'config.yaml'), JSON.stringify(config));
    const server = new OwnServer({
      name: 'prometheus',
      command: join(systemPart('prometheus'), 'prometheus'),
      args: ['--config.file=config.yaml', '--storage.tsdb.path=data', `--web.listen-address=${address}`],
      folder,
      stopSignal: 'SIGTERM',
    });
    const prometheus = new Prometheus(server, `http://${address}`);
    await server.ready(async () => {
      await prometheus.query('vector(1)');
    });
    return prometheus;
  }

  /** Evaluates a query now. Rejects if it is not valid. */
  async query(query: string): Promise<Sample[]> {
    const response = await fetch(`${this.#url}/api/v1/query`, { method: 'POST', body: new URLSearchParams({ query }) });
    if (!response.ok) throw new Error(`${query}: ${await response.text()}`);
    const { data } = (await response.json()) as {
      data: { result: { metric: Record<string, string>; value: [number, string] }[] };
    };
    return data.result.map(({ metric, value }) => ({ labels: metric, value: Number(value[1]) }));
  }

  /** Waits until a query has a result that is a number, and returns its series. */
  until(query: string): Promise<Sample[]> {
    const found = async (): Promise<Sample[] | undefined> => {
      const samples = await this.query(query);
      return samples.some(({ value }) => !Number.isNaN(value)) ? samples : undefined;
    };
    return eventually(found, { everyMs: 200, what: `a result of ${query}` });
  }

  stop(): Promise<void> {
    return this.#server.stop();
  }
}
