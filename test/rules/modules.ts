import { readdirSync, readFileSync } from 'node:fs';
import { dirname, join, relative } from 'node:path';
import { packageRoot } from '../../shared/package-root.ts';
import { withSlashes } from '../kit/slashes.ts';

/** A TypeScript source for the rules. */
export interface Module {
  /** Path from the root of the repository, such as services/cli/main.ts. */
  path: string;
  /** The source without comments and without the content of strings. */
  code: string;
  /** The whole source. */
  source: string;
  imports: Import[];
}

/** One import or re-export. */
export interface Import {
  /** Specifier in the source, such as ../errors/reasons.ts, node:fs or pino. */
  specifier: string;
  /** Path from the root, such as shared/errors/reasons.ts. Undefined for packages. */
  path: string | undefined;
  /** Whether the import does not exist at run time. */
  typeOnly: boolean;
  /** Whether the module is loaded on demand: import('…'). */
  lazy: boolean;
}

const folders = ['services', 'shared', 'test'];

let modules: Module[] | undefined;

/** Reads all modules except generated ones. */
export function readModules(): Module[] {
  modules ??= folders
    .flatMap((folder) => filesIn(folder))
    .map((path) => parseModule(path, readFileSync(join(packageRoot, path), 'utf8')));
  return modules;
}

function filesIn(folder: string): string[] {
  return readdirSync(join(packageRoot, folder), { withFileTypes: true, recursive: true })
    .filter((entry) => entry.isFile() && /\.(tsx?|cjs)$/.test(entry.name))
    .map((entry) => withSlashes(relative(packageRoot, join(entry.parentPath, entry.name))))
    .filter((path) => !path.startsWith('shared/grpc/generated/') && !path.endsWith('.d.ts'));
}

const importPattern =
  /(?:^|[\s;}])(?:import|export)\s+(type\s+)?(?:[\w$*{}\s,]+?\sfrom\s*)?['"]([^'"]+)['"]|import\(\s*['"]([^'"]+)['"]\s*\)/g;

/** Makes a module from a path and a source. */
export function parseModule(path: string, source: string): Module {
  const uncommented = withoutComments(source);
  const imports = [...uncommented.matchAll(importPattern)].map((match): Import => {
    const specifier = match[2] ?? match[3] ?? '';
    const target =
      specifier.startsWith('.') && !specifier.endsWith('.css')
        ? sourceOf(withSlashes(join(dirname(path), specifier)))
        : undefined;
    return { specifier, path: target, typeOnly: match[1] !== undefined, lazy: match[3] !== undefined };
  });
  return { path, source, code: withoutStrings(uncommented), imports };
}

/** NestJS applications import without an extension. */
function sourceOf(imported: string): string {
  return imported.startsWith('test/features/bundlers/nest/') ? `${imported}.ts` : imported;
}

/** Replaces comments by blanks, and keeps texts in quotes. */
function withoutComments(source: string): string {
  return source.replaceAll(
    /'(?:[^'\\\n]|\\.)*'|"(?:[^"\\\n]|\\.)*"|`(?:[^`\\]|\\.)*`|\/\*[\s\S]*?\*\/|\/\/[^\n]*/g,
    (part) => (part.startsWith('/*') || part.startsWith('//') ? part.replaceAll(/[^\n]/g, ' ') : part),
  );
}

/** Empties texts in plain quotes. Keeps templates, since they contain code. */
function withoutStrings(source: string): string {
  return source.replaceAll(/'(?:[^'\\\n]|\\.)*'|"(?:[^"\\\n]|\\.)*"/g, "''");
}
