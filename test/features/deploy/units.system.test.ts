import { spawnSync } from 'node:child_process';
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { packageRoot } from '../../../shared/package-root.ts';
import { systemPart } from '../../kit/system-parts.ts';

/**
 * Returns the complaints of systemd about the unit, or ''. Replaces programs and files that this machine does not have.
 */
function verify(name: string, text: string): string {
  const folder = mkdtempSync(join(packageRoot, 'dist/units-'));
  try {
    const path = join(folder, name);
    writeFileSync(path, text.replace('ExecStart=/usr/bin/node', `ExecStart=${process.execPath}`));
    const { stderr, status, error } = spawnSync(systemPart('systemd'), ['verify', '--man=no', path], {
      encoding: 'utf8',
    });
    if (error !== undefined) throw error;
    // Ignores complaints about other units of the machine.
    const ours = stderr.split('\n').filter((line) => line.includes(name));
    return status === 0 && ours.length === 0 ? '' : ours.join('\n') || stderr;
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}

describe('systemd units', () => {
  const folder = join(packageRoot, 'deploy/systemd');
  const units = readdirSync(folder);

  const page = readFileSync(join(packageRoot, 'docs/operations/access.md'), 'utf8');
  const accessLines = /^```ini\n([^`]+)/m.exec(page)?.[1] ?? 'missing';

  it('exist for every service', () => {
    expect(units).toEqual([
      'lts-agent.service',
      'lts-console.service',
      'lts-job-client.service',
      'lts-job-tracker.service',
      'lts-relay.service',
      'lts-standalone.service',
      'lts-task-tracker.service',
    ]);
  });

  it.each(['agent', 'standalone', 'task-tracker'])(
    'of the %s outlasts crashes, and lets jobs list interfaces',
    (name) => {
      const text = readFileSync(join(folder, `lts-${name}.service`), 'utf8');
      expect(text).toMatch(/^StartLimitIntervalSec=0$/m);
      expect(text).not.toMatch(/^RestrictAddressFamilies=(?!.*AF_NETLINK)/m);
    },
  );

  it.each(units)('%s is accepted by systemd', (unit) => {
    const text = readFileSync(join(folder, unit), 'utf8');
    expect(verify(unit, text)).toBe('');
    expect(verify(unit, text.replace('TimeoutStopSec=', 'TimeoutStop='))).toContain('TimeoutStop');
    expect(verify(unit, `${text}\n${accessLines}`)).toBe('');
    expect(verify(unit, `${text}\n${accessLines.replace('LoadCredential', 'LoadCredentials')}`)).toContain(
      'Credentials',
    );
    expect(text).toMatch(/^Type=exec$[\s\S]*^Restart=always$[\s\S]*^DynamicUser=yes$/m);
    // The console stores nothing.
    expect(/^StateDirectory=lts\//m.test(text)).toBe(unit !== 'lts-console.service');
  });
});
