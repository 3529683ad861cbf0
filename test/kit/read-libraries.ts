import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { API, type Checker, type Symbol as TypeSymbol } from 'typescript/sync';

interface Manifest {
  name: string;
  exports: Record<string, string | { types: string | { default: string } }>;
}

/** Calls `read` with the exports of each library of a built checkout, as the compiler sees them in the .d.ts files. */
export function readLibraries<T>(
  root: string,
  read: (library: string, exports: readonly TypeSymbol[], checker: Checker) => T,
): T[] {
  const { name, exports } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8')) as Manifest;
  const doors = Object.entries(exports).flatMap(([path, target]): [string, string][] => {
    if (typeof target === 'string' || path.includes('*')) return [];
    return [[join(name, path), join(root, typeof target.types === 'string' ? target.types : target.types.default)]];
  });
  const folder = mkdtempSync(join(tmpdir(), 'lts-exports-'));
  const project = join(folder, 'tsconfig.json');
  const compilerOptions = {
    module: 'nodenext',
    target: 'es2023',
    lib: ['es2023', 'esnext.disposable'],
    strict: true,
    skipLibCheck: true,
    noEmit: true,
    typeRoots: [join(root, 'node_modules/@types')],
    types: ['node'],
  };
  writeFileSync(project, JSON.stringify({ files: doors.map(([, file]) => file), compilerOptions }));
  const api = new API({ cwd: root });
  try {
    const [opened] = api.createSnapshot({ openProjects: [project] }).getProjects();
    if (opened === undefined) throw new Error(`${project} cannot be opened`);
    return doors.map(([door, file]) => {
      const source = opened.program.getSourceFile(file);
      const module = source && opened.checker.getSymbolAtLocation(source);
      if (module === undefined) throw new Error(`${file} is no module`);
      return read(door, opened.checker.getExportsOfModule(module), opened.checker);
    });
  } finally {
    api.close();
    rmSync(folder, { recursive: true });
  }
}
