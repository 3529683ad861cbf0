import { mkdtempSync, rmSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { beforeEach, describe, expect, it, onTestFinished } from 'vitest';
import { JobClient } from '../../../services/job-client/index.ts';
import type { LtsError } from '../../../shared/errors/lts-error.ts';
import { newId } from '../../../shared/ids.ts';
import { eventually } from '../../kit/eventually.ts';
import { limitFiles } from '../../kit/file-limit.ts';
import { lastingPort } from '../../kit/ports.ts';
import { ServiceProcess } from '../../kit/service-process.ts';

describe('files that may not grow, as with an exhausted quota,', () => {
  let folder: string;
  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), 'lts-limited-'));
    onTestFinished(() => rmSync(folder, { recursive: true }));
  });

  function start(...args: string[]): ServiceProcess {
    const service = new ServiceProcess([...args, '--listen', '127.0.0.1:0', '--data-dir', folder]);
    onTestFinished(async () => {
      service.kill();
      await service.exited();
    });
    return service;
  }

  /** Submits one job, and returns the outcome or the refusal. */
  async function submit(client: JobClient): Promise<string> {
    const job = { task_id: newId(), node_group: 'nobody', payload: Buffer.alloc(100_000, 'x') };
    return client.submit(job).then(
      ({ outcome }) => String(outcome),
      ({ reason, message }: LtsError) => `${reason}: ${message}`,
    );
  }

  /**
   * Fills the files up to the limit until submits are refused, then removes the limit and returns the outcome of the
   * next submit.
   */
  async function fillAndFree(
    service: ServiceProcess,
    client: JobClient,
    file: string,
    refusal: RegExp,
  ): Promise<string> {
    await submit(client);
    limitFiles(service.pid, statSync(join(folder, file)).size + 500_000);
    await eventually(async () => refusal.test(await submit(client)), {
      timeoutMs: 180_000,
      what: `${refusal} is said`,
    });
    // Several in a row: two failed writes of a bad disk would end the tracker.
    for (let i = 0; i < 5; i++) expect(await submit(client)).toMatch(refusal);
    limitFiles(service.pid, undefined);
    return submit(client);
  }

  it('let a tracker refuse submits, and take them again afterwards', async () => {
    const tracker = start('job-tracker');
    const client = new JobClient({ trackers: [await tracker.address()], nodeGroup: 'shop' });
    onTestFinished(() => client.close());
    const refusal = /^DISK_LOW: .*may not grow.*free disk space/;
    expect(await fillAndFree(tracker, client, 'queue.db-wal', refusal)).toBe('SUBMIT_OUTCOME_ACCEPTED');
  });

  it('let a gateway refuse what it cannot keep, and keep it again afterwards', async () => {
    const nobody = `127.0.0.1:${await lastingPort()}`;
    const gateway = start('job-client', '--node-id', 'g', '--trackers', nobody, '--submit-timeout', '50ms');
    const client = new JobClient({ gateway: await gateway.address(), nodeGroup: 'shop' });
    onTestFinished(() => client.close());
    const refusal = /^FAIL_STORE_FULL: .*may not grow.*free space/;
    const file = 'failstore/job-client/g/entries.db-wal';
    expect(await fillAndFree(gateway, client, file, refusal)).toBe('SUBMIT_OUTCOME_STORED_LOCALLY');
  });
});
