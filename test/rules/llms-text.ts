import { posix } from 'node:path';

/** Returns the site's llms.txt: the title and first paragraph of the README, then the pages of the manual's index. */
export function llmsText(readme: string, index: string): string {
  const [title = '', summary = ''] = readme.split('\n\n');
  const sections = index
    .split(/^## /m)
    .slice(1)
    .map((section) => {
      const pages = Array.from(
        section.matchAll(/^\| \[(.+?)\]\((.+?)\) \| (.+) \|$/gm),
        ([, name, path = '', topic]) => `- [${name}](${posix.join('docs', path)}): ${topic}`,
      );
      return `## ${section.slice(0, section.indexOf('\n'))}\n\n${pages.join('\n')}`;
    });
  const start = 'The [README](README.md) has the first program, the forms and the limits.';
  return `${[title, `> ${summary.replaceAll('\n', ' ')}`, start, ...sections].join('\n\n')}\n`;
}
