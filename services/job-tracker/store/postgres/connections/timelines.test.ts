import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { isFormer, keepTimelines, loadTimelines, noteTimeline } from './timelines.js';

it.each<[string, string, string, boolean]>([
  ['an installation applies to other hosts', '7', 'c:1/lts', true],
  ['an unknown installation applies to a store with one of its hosts', '', 'd:1,a:1/lts', true],
  ['an unknown installation does not apply to other hosts', '', 'e:1/lts', false],
])('the record of %s', (_name, installation, server, applies) => {
  const dataDir = mkdtempSync(join(tmpdir(), 'lts-timelines-'));
  onTestFinished(() => rmSync(dataDir, { recursive: true }));
  keepTimelines('a:1,b:1/lts', dataDir);
  noteTimeline({ server: 'a:1,b:1/lts', installation, number: 2, isNoted: false });
  const older = { server, installation, number: 1, isNoted: false };
  expect(isFormer(older), 'without that data folder').toBe(false);
  loadTimelines(server, dataDir);
  expect(isFormer(older)).toBe(applies);
});
