// The site shows the repository's Markdown at the same paths, so that relative links work in both.
import { cpSync, existsSync, globSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join, relative } from 'node:path';
import { fileURLToPath } from 'node:url';
import { defineConfig } from 'vitepress';
import { llmsText } from '../../../test/rules/llms-text.ts';
import { linksIn, slug } from '../../../test/rules/markdown.ts';

const site = fileURLToPath(new URL('..', import.meta.url));
const root = join(site, '../..');

/**
 * Derives the sidebar from the headings and links of the manual's index.
 * @returns {import('vitepress').DefaultTheme.SidebarItem[]}
 */
function sidebar() {
  const sections = readFileSync(join(root, 'docs/README.md'), 'utf8').split(/^## /m).slice(1);
  return sections.map((section, index) => ({
    text: section.slice(0, section.indexOf('\n')),
    collapsed: index > 1,
    items: [...section.matchAll(/^\| \[(.+?)\]\((.+?)\.md\)/gm)].map(([, text, path]) => ({
      text,
      link: join('/docs', path),
    })),
  }));
}

/**
 * Lists the pages that `npm run docs:site` has generated into this package.
 * @returns {import('vitepress').DefaultTheme.SidebarItem}
 */
function fullReference() {
  const items = globSync('*.md', { cwd: site })
    .toSorted()
    .map((name) => ({
      text: /^# (.+)/.exec(readFileSync(join(site, name), 'utf8'))?.[1],
      link: `/docs/site/${name.replace(/\.md$/, '')}`,
    }));
  return { text: 'Reference in full', collapsed: true, items };
}

/**
 * Shows a link to a source file as its path, since the site has only pages. Throws if the file is missing.
 * @param {import('vitepress').MarkdownRenderer} markdown
 */
function showSourcePaths(markdown) {
  markdown.core.ruler.push('source-paths', ({ tokens, env }) => {
    const inline = tokens.flatMap(({ children }) => children ?? []);
    for (const [index, link] of inline.entries()) {
      const href = link.type === 'link_open' ? link.attrGet('href') : null;
      if (href === null || /^(\w+:|#)|\.md(#|$)/.test(href)) continue;
      const path = join(dirname(env.path), href);
      if (!existsSync(path)) throw new Error(`dead link ${href} in ${env.relativePath}`);
      const end = inline.find(({ type }, at) => at > index && type === 'link_close');
      const label = markdown.utils.escapeHtml(relative(root, path));
      Object.assign(link, { type: 'html_inline', content: '' });
      Object.assign(end, { type: 'html_inline', content: ` (<code>${label}</code>)` });
    }
  });
}

/**
 * Keeps Vue from evaluating `{{secret.NAME}}` and the like.
 * @param {import('vitepress').MarkdownRenderer} markdown
 */
function keepBraces(markdown) {
  const render = markdown.render.bind(markdown);
  markdown.render = (source, env) => render(source, env).replaceAll('{{', '{<!---->{');
}

/**
 * The pages lie outside this package, where Vite finds no Vue. Node.js does, when it renders them from here.
 * @type {import('vitepress').Plugin}
 */
const siteVue = {
  name: 'site-vue',
  enforce: 'pre',
  resolveId: (id, _importer, { ssr }) => (ssr && /^vue(\/|$)/.test(id) ? { id, external: true } : null),
};

/**
 * Writes llms.txt, and copies the Markdown files to which it links beside their pages.
 * @param {import('vitepress').SiteConfig} config
 */
function writeLlmsText({ outDir }) {
  const text = llmsText(
    readFileSync(join(root, 'README.md'), 'utf8'),
    readFileSync(join(root, 'docs/README.md'), 'utf8'),
  );
  writeFileSync(join(outDir, 'llms.txt'), text);
  for (const path of [...linksIn(text), 'docs/README.md']) cpSync(join(root, path), join(outDir, path));
}

export default defineConfig({
  title: 'LTS over gRPC',
  description: 'A distributed job scheduler',
  srcDir: root,
  srcExclude: ['{clients,deploy,dist,proto,services,shared,test}/**', 'docs/site/{node_modules,.vitepress}/**'],
  rewrites: { 'README.md': 'index.md' },
  markdown: {
    anchor: { slugify: slug },
    // Braces at the end of a line or cell are text.
    attrs: { disable: true },
    config: (markdown) => markdown.use(showSourcePaths).use(keepBraces),
  },
  themeConfig: {
    nav: [
      { text: 'Manual', link: '/docs/README' },
      { text: 'Production', link: '/docs/operations/production' },
    ],
    sidebar: [...sidebar(), fullReference()],
    outline: [2, 3],
    search: { provider: 'local' },
  },
  vite: { plugins: [siteVue], build: { chunkSizeWarningLimit: 2_000 } },
  buildEnd: writeLlmsText,
  // VitePress only logs an error of a page, and writes that page without its content.
  transformHtml(html, _file, { page }) {
    if (page !== '404.md' && !html.includes('<h1')) throw new Error(`${page} has not been rendered`);
  },
});
