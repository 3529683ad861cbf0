// Joins the modules of the Python library into dist/python/light_task_scheduler.py, for users who copy one file.
// The modules import each other only by relative lines `from … import …`, and no two define the same name.
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { posix } from 'node:path';

const source = new URL('../clients/python/light_task_scheduler/', import.meta.url);
const target = new URL('../dist/python/', import.meta.url);
const importLine = /^(?:from (\S+) )?import (\([^)]*\)|.+)\n/gm;
const versionCheck = /^if sys\.version_info < .*\n.*\n/m;
const imports = new Set();
const modules = new Map();

/** Adds a module after those that it imports. */
function add(name) {
  if (modules.has(name)) return;
  const text = readFileSync(new URL(`${name}.py`, source), 'utf8').replaceAll('\r\n', '\n');
  const [, head, code] = /^("""[^]*?""")([^]*)$/.exec(text);
  for (const [line, from, names] of code.matchAll(importLine)) {
    if (from === undefined) imports.add(line.trim());
    else if (from.startsWith('.'))
      add(posix.join(name, '..', from.slice(1).replaceAll('.', '/').replace(/^\//, '../')));
    else for (const each of names.match(/\w+(?: as \w+)?/g)) imports.add(`from ${from} import ${each}`);
  }
  modules.set(name, { head, code: code.replace(importLine, '').trim() });
}

add('__init__');
// The check of the version comes before the imports that an older Python lacks.
const main = modules.get('__init__');
const [check] = versionCheck.exec(main.code);
main.code = main.code.replace(check, '').trim();
const firstImport = 'import sys';
imports.delete(firstImport);
const sections = [
  `# Generated from clients/python/light_task_scheduler. License: Apache-2.0.\n${main.head}`,
  [firstImport, check.trim()].join('\n\n'),
  [...imports].toSorted((a, b) => (a < b ? -1 : 1)).join('\n'),
  ...[...modules].map(([name, { code }]) => `# ${name}.py\n${code}`),
];
mkdirSync(target, { recursive: true });
writeFileSync(new URL('light_task_scheduler.py', target), `${sections.join('\n\n\n')}\n`);
