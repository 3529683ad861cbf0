import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { TestContext } from 'vitest';
import { ServiceProcess } from '../../kit/service-process.ts';

/** A temporary folder, and real processes that run in it. */
export interface OwnServices {
  folder: string;
  /** Starts a service by its command line, whose words have no spaces. */
  start: (line: string) => ServiceProcess;
}

/** Creates services that end with the test. */
export function ownServices({ onTestFinished }: TestContext): OwnServices {
  const folder = mkdtempSync(join(tmpdir(), 'lts-own-'));
  const services: ServiceProcess[] = [];
  onTestFinished(async () => {
    for (const service of services) service.kill();
    await Promise.all(services.map((service) => service.exited()));
    rmSync(folder, { recursive: true, force: true });
  });
  const start = (line: string): ServiceProcess => {
    const service = new ServiceProcess(line.split(' '), {}, undefined, folder);
    services.push(service);
    return service;
  };
  return { folder, start };
}
