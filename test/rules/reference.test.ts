import { describe, expect, it } from 'vitest';
import { schemaFile } from './definitions-schema.ts';
import { llmsText } from './llms-text.ts';
import { pageNames, readPage, releasesIn } from './pages.ts';

describe('the manual', () => {
  const pages = pageNames.filter((name) => name.startsWith('docs/') && !name.endsWith('/benchmarks.md'));

  it.each([...pages, schemaFile])('names no release in %s; the changelog says what each one has added', (name) => {
    expect(releasesIn(readPage(name))).toEqual([]);
  });

  it('has at most 65 pages and 145,000 words; put a new rule on the page of its topic, and state it once', () => {
    const manual = pageNames.filter((name) => name.startsWith('docs/'));
    expect(manual.length).toBeLessThanOrEqual(65);
    expect(manual.map(readPage).join(' ').split(/\s+/).length).toBeLessThanOrEqual(145_000);
  });

  it('may have addresses, fractions and the versions of other packages', () => {
    expect(releasesIn('Since 0.24.0. Servers of 0.1.0 ignore it')).toEqual(['0.24.0', '0.1.0']);
    expect(
      releasesIn('127.0.0.1, 0.0.0.0, a jitter of 0.25, `xxl-job` 0.1.7, and light-task-scheduler-0.24.0.tgz'),
    ).toEqual([]);
  });
});

describe('llms.txt', () => {
  it('links to each page of the manual, under the headings of the index and with its topic', () => {
    const text = llmsText(readPage('README.md'), readPage('docs/README.md'));
    expect(text).toMatch(/^# LTS over gRPC\n\n> Background jobs[^\n]*\n\n/);
    expect(text).toContain('\n## Everyday\n\n- [Retries](docs/guides/retries.md): Try a failed job again');
    const linked = Array.from(text.matchAll(/\]\((.+?)\)/g), ([, path]) => path);
    expect(new Set(linked)).toEqual(
      new Set([...pageNames.filter((name) => name !== 'docs/README.md'), 'CHANGELOG.md']),
    );
  });
});
