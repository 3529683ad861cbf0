import { describe, expect, it } from 'vitest';
import { schemaFile } from './definitions-schema.ts';
import { commonJobFields } from './field-order.ts';
import { llmsText } from './llms-text.ts';
import { prose } from './markdown.ts';
import { pageNames, readPage } from './pages.ts';

const libraries = ['client', 'worker', 'job-type', 'testing', 'embedded'];
const read = (name: string): string => readPage(`docs/reference/${name}.md`);
const rowsOf = (text: string): string[] => text.match(/^\| `.*/gm) ?? [];
const repeated = (texts: readonly string[]): string[] => texts.filter((text, at) => texts.indexOf(text) !== at);
const sectionOf = (page: string, name: string): string =>
  read(page).split(`\n### ${name}\n`)[1]?.split('\n### ')[0] ?? '';

describe('the generated pages', () => {
  it('have one row for a member that several types share', () => {
    const described = libraries.flatMap((name) => rowsOf(read(name))).filter((row) => !/(\| |above\.) \|$/.test(row));
    expect(described.length).toBeGreaterThan(100);
    expect(repeated(described)).toEqual([]);
  });

  it('describe a field of the contract on its page, and link to it from the libraries', () => {
    const meaning = /^\| `secrets` \|.* \| (.+) \|$/m.exec(sectionOf('contract', 'Job'))?.[1] ?? '';
    expect(libraries.filter((name) => read(name).includes(meaning))).toEqual([]);
    expect(sectionOf('job-type', 'JobOptions')).toMatch(/^Described under \[Job\]\(contract\.md#job\): .*`secrets`/m);
  });

  it.each(['cli', 'settings'])('have one row in %s.md for an option that several commands share', (name) => {
    const options = rowsOf(read(name)).filter((row) => row.startsWith('| `--'));
    expect(options.length).toBeGreaterThan(50);
    expect(repeated(options)).toEqual([]);
  });

  it('show the common fields of a job first, and those that the server sets last', () => {
    const rows = rowsOf(sectionOf('contract', 'Job'));
    expect(rows.slice(0, commonJobFields.length).map((row) => row.split('`')[1])).toEqual(commonJobFields);
    const isOutput = rows.map((row) => row.includes('| Output only'));
    expect(isOutput.lastIndexOf(false)).toBe(isOutput.indexOf(true) - 1);
    expect(sectionOf('job-type', 'JobOptions')).toMatch(/`execution_timeout`.*`ext_params`/s);
  });

  it('leave internal fields to the page of the protocol', () => {
    const internal = /`(known_result|warn_other_type)\b|\| Internal\b/;
    expect(
      [...libraries, 'contract'].filter((name) => rowsOf(read(name)).some((row) => row.includes('| Internal'))),
    ).toEqual([]);
    expect(sectionOf('job-type', 'JobOptions')).not.toMatch(internal);
    expect(sectionOf('job-type', 'JobOptions')).not.toContain('`pin`');
    expect(read('worker-protocol')).toContain('| `Job.known_result` |');
  });
});

describe('the reference', () => {
  const releases = new Set(readPage('CHANGELOG.md').match(/(?<=^## )[\d.]+/gm));
  const releasesIn = (text: string): string[] =>
    (text.match(/\d+(\.\d+)+/g) ?? []).filter((each) => releases.has(each));
  const pages = pageNames.filter((name) => name.startsWith('docs/reference/') && !name.endsWith('/benchmarks.md'));

  it.each([...pages, schemaFile])('names no release in %s; the changelog says what each one has added', (name) => {
    expect(releasesIn(prose(readPage(name)))).toEqual([]);
  });

  it('may have addresses, fractions and the versions of other packages', () => {
    expect(releasesIn('Since 0.24.0. Servers of 0.1.0 ignore it')).toEqual(['0.24.0', '0.1.0']);
    expect(releasesIn('127.0.0.1, 0.0.0.0, a jitter of 0.25, and `xxl-job` 0.1.7')).toEqual([]);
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
