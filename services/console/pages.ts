import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { PassThrough, Readable } from 'node:stream';
import { createGzip } from 'node:zlib';
import { serveStatic } from '@hono/node-server/serve-static';
import { type Context, Hono } from 'hono';
import { packageRoot } from '../../shared/package-root.ts';
import { listSourceOf, preloadLinks } from './page-files.ts';

const folder = join(packageRoot, 'dist', 'services/console/web');
const yearSeconds = 365 * 24 * 3_600;

/**
 * Serves the pages: one document for every address, and its scripts, whose names change with their content.
 *
 * @param answersFor the answers that the page will ask for first, as JSON
 */
export function pages(basePath: string, answersFor: (context: Context) => Promise<string>): Hono {
  const documents = new Map<string, string>();
  const app = new Hono();
  app.use(
    '/assets/*',
    serveStatic({
      root: folder,
      precompressed: true,
      rewriteRequestPath: (path) => path.slice(basePath.length - 1),
      onFound: (_path, context) => context.header('Cache-Control', `public, max-age=${yearSeconds}, immutable`),
    }),
  );
  app.get('/assets/*', (context) => context.notFound());
  app.get('*', (context) => {
    const isChinese = /(^|,)\s*zh/i.test(context.req.header('accept-language') ?? '');
    const language = isChinese ? 'zh-CN' : 'en';
    const source = listSourceOf(context.req.path.slice(basePath.length));
    const name = `${language} ${source}`;
    const document = documents.getOrInsertComputed(name, () => documentIn(language, source, basePath));
    return sendDocument(context, document, answersFor(context));
  });
  return app;
}

/** Sends all of a document but its end at once, so that the browser loads its scripts while the answers are pending. */
function sendDocument(context: Context, document: string, answers: Promise<string>): Response {
  const isCompressed = /\bgzip\b/.test(context.req.header('accept-encoding') ?? '');
  const gzip = isCompressed ? createGzip() : undefined;
  const body = gzip ?? new PassThrough();
  // An error only means that the browser has disconnected.
  body.on('error', () => undefined);
  const end = document.lastIndexOf('</body>');
  body.write(document.slice(0, end));
  gzip?.flush();
  void answers.then((json) => {
    // Escape <, so that user text cannot close the script element.
    const safe = json.replaceAll('<', String.raw`\u003c`);
    body.end(`<script type="application/json" id="first">${safe}</script>${document.slice(end)}`);
  });
  context.header('Content-Type', 'text/html; charset=UTF-8');
  if (isCompressed) context.header('Content-Encoding', 'gzip');
  return context.body(Readable.toWeb(body) as ReadableStream);
}

/**
 * Builds the document for a language and the source of a page. It has preload links for the first requests of its script, so that the browser
 * need not wait for the script.
 */
function documentIn(language: string, source: string, basePath: string): string {
  // Only a hash follows the language. Files such as en-forms-HASH.js are loaded on demand.
  const textsName = new RegExp(`^${language}-[\\w-]{8}\\.js$`);
  const texts = readdirSync(join(folder, 'assets')).find((name) => textsName.test(name));
  const document = readFileSync(join(folder, 'index.html'), 'utf8');
  const first = [
    '<link rel="preload" href="./session" as="fetch" crossorigin />',
    ...(texts === undefined ? [] : [`<link rel="modulepreload" href="./assets/${texts}" />`]),
    ...preloadLinks(folder, source, document),
  ];
  return document.replace('<base href="/"', `<base href="${basePath}"`).replace('</head>', `${first.join('')}</head>`);
}
