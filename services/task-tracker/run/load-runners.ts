import { existsSync } from 'node:fs';
import { createRequire } from 'node:module';
import { resolve } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { LtsError, messageOf } from '../../../shared/errors/lts-error.ts';
import { type OpenTelemetryApi, tracingProblems } from '../../../shared/trace/open-telemetry.ts';
import type { Runners } from './runner.ts';

/** The URL of a module that is given as a path (from the current folder) or a URL. */
export function runnersUrl(module: string | URL): string {
  if (module instanceof URL) return module.href;
  return module.startsWith('file:') ? module : pathToFileURL(resolve(module)).href;
}

interface Exported {
  default?: unknown;
  runners?: unknown;
  tracing?: unknown;
}

/**
 * Finds the runners among a module's exports. Node.js exports a CommonJS module as its default, and only some of its
 * names beside it: `module.exports = { runners: { … } }` has none. A compiler that writes CommonJS puts the source's
 * default export inside that default.
 */
function findRunners({ runners, default: all }: Exported): unknown {
  if (runners !== undefined || typeof all !== 'object' || all === null) return runners ?? all;
  const inner = all as Exported & { __esModule?: boolean };
  if (inner.__esModule === true) return inner.runners ?? inner.default;
  // `runners` may also be the name of a job type: then it is a function, or one with options.
  const isTable = typeof inner.runners === 'object' && inner.runners !== null && !('thread' in inner.runners);
  return isTable ? inner.runners : all;
}

const typeScriptAdvice =
  'TypeScript needs `npm install tsx` if it has enums, or imports its files by another ending than .ts';
let hasTsx = false;

/** Lets this thread import TypeScript through the application's tsx. Without it, Node.js may strip the types itself. */
async function registerTsx(url: string): Promise<void> {
  let loaders: string[];
  try {
    loaders = ['tsx/cjs/api', 'tsx/esm/api'].map((name) => createRequire(url).resolve(name));
  } catch {
    return;
  }
  // Only the ES modules of tsx find their hooks, and Node.js resolves only CommonJS from another module's place.
  for (const path of loaders)
    ((await import(pathToFileURL(path.replace(/\.cjs$/, '.mjs')).href)) as { register(): unknown }).register();
  hasTsx = true;
}

/** Loads the runners that a module exports as `runners` or as its default. Throws CONFIG_INVALID. */
export async function loadRunners(url: string): Promise<Runners> {
  if (url.startsWith('file:') && !existsSync(fileURLToPath(url)))
    throw new LtsError('CONFIG_INVALID', `runners: there is no such file: ${fileURLToPath(url)}`);
  const isTypeScript = /^file:.*\.[cm]?tsx?$/.test(url);
  let module: Exported;
  try {
    if (isTypeScript && !hasTsx) await registerTsx(url);
    module = (await import(url)) as Exported;
  } catch (error) {
    const advice = isTypeScript && !hasTsx ? `. ${typeScriptAdvice}` : '';
    throw new LtsError('CONFIG_INVALID', `runners: ${url} cannot be loaded: ${messageOf(error)}${advice}`, {
      cause: error,
    });
  }
  const runners = findRunners(module);
  if (runners === undefined || runners === null || (typeof runners !== 'object' && typeof runners !== 'function')) {
    throw new LtsError(
      'CONFIG_INVALID',
      `runners: ${url} exports no runners; export functions by job type as \`runners\` or as its default`,
    );
  }
  return runners as Runners;
}

/** Returns the OpenTelemetry API that a loaded module of runners exports as `tracing`. Throws CONFIG_INVALID. */
export async function loadTracing(url: string): Promise<OpenTelemetryApi | undefined> {
  const module = (await import(url)) as Exported;
  const tracing = module.tracing ?? (module.default as Exported | null | undefined)?.tracing;
  // `tracing` may also be the name of a job type, or an export with another purpose.
  if (typeof tracing !== 'object' || tracing === null || !('trace' in tracing || 'getTracer' in tracing))
    return undefined;
  const [problem] = tracingProblems(tracing);
  if (problem !== undefined) throw new LtsError('CONFIG_INVALID', `runners: ${url}: ${problem}`);
  return tracing as OpenTelemetryApi;
}
