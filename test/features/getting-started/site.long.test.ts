import { execFileSync, spawnSync } from 'node:child_process';
import { mkdirSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { cloneInto, npmEnv, outsideProject } from '../../harness/deploy/outside-project.ts';

const project = outsideProject();
const site = join(project.folder, 'docs/site');

function npm(...args: string[]): { status: number | null; output: string } {
  const { status, stdout, stderr } = spawnSync('npm', args, { cwd: site, env: npmEnv, encoding: 'utf8' });
  return { status, output: stdout + stderr };
}

/** Builds a site of one page. `.ci/run` builds the whole manual. */
function build(text: string): ReturnType<typeof npm> {
  project.write({ 'docs/guides/page.md': `# Page\n\n${text}\n` });
  return npm('run', 'build');
}

beforeAll(() => {
  cloneInto(project.folder);
  for (const name of ['guides', 'operations', 'reference'])
    rmSync(join(project.folder, 'docs', name), { recursive: true });
  mkdirSync(join(project.folder, 'docs/guides'));
  const pages = ['README', 'ARCHITECTURE', 'CHANGELOG', 'CONTRIBUTING', 'SECURITY', 'docs/README'];
  project.write(Object.fromEntries(pages.map((name) => [`${name}.md`, `# ${name}\n`])));
  execFileSync('npm', ['ci', '--no-audit', '--no-fund'], { cwd: site, env: npmEnv });
});
afterAll(() => project.remove());

it('the site shows braces as text, and a link to a source file as its path', () => {
  const text = '{{secret.A}}, `{{secret.B}}`, [index](../README.md), [image](../../deploy/Dockerfile)';
  expect(build(text)).toMatchObject({ status: 0 });
  const html = readFileSync(join(site, '.vitepress/dist/docs/guides/page.html'), 'utf8');
  expect(html.replaceAll(/<[^>]*>/g, '')).toContain('{{secret.A}}, {{secret.B}}, index, image (deploy/Dockerfile)');
});

it('the site has an llms.txt, and the Markdown to which it links', () => {
  project.write({
    'docs/README.md': '# Index\n\n## Start\n\n| page | topic |\n|---|---|\n| [Page](guides/page.md) | A topic |\n',
  });
  expect(build('Its text.')).toMatchObject({ status: 0 });
  const read = (path: string): string => readFileSync(join(site, '.vitepress/dist', path), 'utf8');
  expect(read('llms.txt')).toContain('- [Page](docs/guides/page.md): A topic');
  expect(read('docs/guides/page.md')).toContain('Its text.');
});

it.each([
  ['[gone](gone.md)', 'dead link'],
  ['[gone](../../deploy/gone.yaml)', 'dead link'],
  ['<span :title="secret.A"></span>', 'has not been rendered'],
])('the build of the site fails on %s', (text, cause) => {
  expect(build(text)).toEqual({ status: 1, output: expect.stringContaining(cause) });
});
