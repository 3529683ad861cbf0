import { spawnSync } from 'node:child_process';
import { appendFileSync, mkdtempSync, rmSync, statfsSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { systemPart } from './system-parts.ts';

const mib = 1024 * 1024;

/** A separate small disk that tests can fill. Needs root on Linux. */
export class SmallDisk {
  readonly folder = mkdtempSync(join(tmpdir(), 'lts-small-disk-'));

  constructor(sizeMib: number) {
    const { status, stderr } = spawnSync(
      systemPart('mount'),
      ['-t', 'tmpfs', '-o', `size=${sizeMib}m`, 'lts-small-disk', this.folder],
      { encoding: 'utf8' },
    );
    if (status === 0) return;
    rmSync(this.folder, { recursive: true });
    throw new Error(`a small disk cannot be mounted; run as root on Linux: ${stderr}`);
  }

  get freeBytes(): number {
    const { bavail, bsize } = statfsSync(this.folder);
    return bavail * bsize;
  }

  /** Fills the disk until only this much is left. */
  fill(leftBytes: number): void {
    for (let bytes = this.freeBytes - leftBytes; bytes > 0; bytes = this.freeBytes - leftBytes) {
      try {
        appendFileSync(join(this.folder, 'ballast'), Buffer.alloc(Math.min(bytes, mib)));
      } catch {
        // Another process has taken the rest, so the disk is full.
        return;
      }
    }
  }

  free(): void {
    writeFileSync(join(this.folder, 'ballast'), '');
  }

  close(): void {
    // Unmounts lazily, since a killed process may still use the disk.
    spawnSync('umount', ['-l', this.folder]);
    rmSync(this.folder, { recursive: true, force: true });
  }
}
