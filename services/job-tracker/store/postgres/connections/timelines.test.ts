import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { isFormer, keepTimelines, loadTimelines, noteTimeline, timelinesOf } from './timelines.ts';

it.each<[string, string, string, boolean]>([
  ['an installation applies to other hosts', '7', 'c:1/lts', true],
  ['an unknown installation applies to a store with one of its hosts', '', 'd:1,a:1/lts', true],
  ['an unknown installation does not apply to other hosts', '', 'e:1/lts', false],
])('the record of %s', (_name, installation, server, applies) => {
  const dataDir = mkdtempSync(join(tmpdir(), 'lts-timelines-'));
  onTestFinished(() => rmSync(dataDir, { recursive: true }));
  keepTimelines('a:1,b:1/lts', dataDir);
  noteTimeline({ server: 'a:1,b:1/lts', installation, store: 's', adoptedAt: 0, number: 2, isNoted: false });
  timelinesOf('a:1,b:1/lts').keep();
  const older = { server, installation, store: 's', adoptedAt: 0, number: 1, isNoted: false };
  expect(isFormer(older), 'without that data folder').toBe(false);
  loadTimelines(server, dataDir);
  expect(isFormer(older)).toBe(applies);
});

it.each<[string, string, number, boolean]>([
  ['7/s/5', 's', 5, true],
  ['7/s/5', 's', 0, true],
  ['7/s/5', 's', 6, false],
  ['7/s/5', 'other', 5, false],
  ['7', 's', 0, true],
  ['7', 's', 6, false],
])(
  'a record of the origin %s applies to the store %s that was adopted at %i: %s',
  (origin, store, adoptedAt, applies) => {
    const server = mkdtempSync(join(tmpdir(), 'lts-timelines-'));
    onTestFinished(() => rmSync(server, { recursive: true }));
    writeFileSync(join(server, 'postgres-timelines'), `2 a:1/lts ${origin}\n`);
    loadTimelines(server, server);
    expect(isFormer({ server, installation: '7', store, adoptedAt, number: 1, isNoted: false })).toBe(applies);
  },
);
