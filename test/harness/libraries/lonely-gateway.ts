import { onTestFinished } from 'vitest';
import { lastingPort } from '../../kit/ports.ts';
import { ServiceProcess } from '../../kit/service-process.ts';

/** Starts a gateway without a tracker, which keeps all jobs in its FailStore, and a console for it. */
export async function lonelyGateway(folder: string): Promise<{ grpc: string; json: string; kill(): Promise<void> }> {
  const address = async (): Promise<string> => `127.0.0.1:${await lastingPort()}`;
  const [grpc, json, closed] = [await address(), await address(), await address()];
  const services = [
    new ServiceProcess(['job-client', '--listen', grpc, '--trackers', closed, '--data-dir', folder]),
    new ServiceProcess(['console', '--listen', json, '--target', grpc]),
  ];
  const kill = async (): Promise<void> => {
    for (const service of services) service.kill();
    for (const service of services) await service.exited();
  };
  onTestFinished(kill);
  for (const service of services) await service.says('serves on');
  return { grpc, json, kill };
}
