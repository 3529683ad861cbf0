// Reads the public names of the Python library from its source, so that the check needs no Python.
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Facts } from './promises.js';

const all = (text: string, pattern: RegExp): string[] => [...text.matchAll(pattern)].map((match) => match[1] ?? '');
const isPublic = (name: string): boolean => !name.startsWith('_');

/** Returns each parameter as `name`, as `0:name` if it has a position, and as `name=` if it has a default. */
function parameterFacts(list: string): string[] {
  const brackets = /\[[^[\]]*\]|\([^()]*\)|\{[^{}]*\}/g;
  let flat = list;
  while (flat.search(brackets) >= 0) flat = flat.replaceAll(brackets, '');
  const parameters = flat
    .split(',')
    .map((text) => ({ name: /[*\w]+/.exec(text)?.[0] ?? '', isOptional: /[=*]/.test(text) }))
    .filter(({ name }) => name !== '' && name !== 'self');
  const star = parameters.findIndex(({ name }) => name.startsWith('*'));
  return [
    `required=${parameters.filter(({ isOptional }) => !isOptional).length}`,
    ...parameters.flatMap(({ name, isOptional }, index) => {
      if (name.startsWith('*')) return name === '*' ? [] : [name];
      return [name, ...(star < 0 || index < star ? [`${index}:${name}`] : []), ...(isOptional ? [`${name}=`] : [])];
    }),
  ];
}

/** Returns the parameters of the public functions and constructors at this indentation. */
function functionFacts(code: string, indent: string, prefix: string): Facts {
  const pattern = new RegExp(`(?<!@property\\n)^${indent}(async )?def (\\w+)\\(([^]*?)\\)(?: -> .*)?: *$`, 'gm');
  return Object.fromEntries(
    [...code.matchAll(pattern)]
      .filter(([, , name = '']) => isPublic(name) || name === '__init__')
      .map(([, isAsync = '', name, list = '']) => [`python ${isAsync}def ${prefix}${name}`, parameterFacts(list)]),
  );
}

/** Returns the methods of a class under its name, with those that it inherits from a class among `blocks`. */
function methodFacts(code: string, blocks: readonly string[], name: string): Facts {
  const baseName = /^class \w+\((\w+)\)/.exec(code)?.[1];
  const base = baseName && blocks.find((block) => new RegExp(`^class ${baseName}\\b`).test(block));
  return { ...(base ? methodFacts(base, blocks, name) : {}), ...functionFacts(code, '    ', `${name}.`) };
}

/** Returns the bases, fields, properties and attributes of a class. */
function classMembers(code: string): string[] {
  const bases = all(/^class \w+\((.*)\)/.exec(code)?.[1] ?? '', /([\w.]+)/g);
  const assigned = all(code, /^ +(self\.[^=(\n]*) = /gm).flatMap((targets) => all(targets, /self\.(\w+)/g));
  const names = [...all(code, /^ {4}(\w+)(?::| =) /gm), ...all(code, /@property\n +def (\w+)/g), ...assigned];
  return [...bases.map((base) => `base=${base}`), ...new Set(names.filter(isPublic))];
}

/** Returns the names of the first `__all__` in a source text, with their members and parameters. */
export function pythonSourceFacts(source: string): Facts {
  const exported = all(/^__all__ = \[([^\]]*)\]/m.exec(source)?.[1] ?? '', /"(\w+)"/g);
  const code = source.replaceAll(/"""[^]*?"""|"(?:\\.|[^"\\\n])*"|'(?:\\.|[^'\\\n])*'|#.*/g, '');
  const facts: Facts = { 'python exports': exported };
  const blocks = code.split(/^(?=\w)/m);
  for (const block of blocks) {
    const [, kind, name = ''] = /^(class|(?:async )?def) (\w+)/.exec(block) ?? [];
    if (!exported.includes(name)) continue;
    if (kind === 'class') facts[`python class ${name}`] = classMembers(block);
    Object.assign(facts, kind === 'class' ? methodFacts(block, blocks, name) : functionFacts(block, '', ''));
  }
  return facts;
}

/** Returns the public names of the Python library of a checkout. */
export function pythonFacts(root: string): Facts {
  const folder = join(root, 'clients/python/light_task_scheduler');
  const names = readdirSync(folder, { recursive: true, encoding: 'utf8' });
  const files = new Set(['__init__.py', ...names.filter((name) => name.endsWith('.py'))]);
  return pythonSourceFacts([...files].map((name) => readFileSync(join(folder, name), 'utf8')).join('\n'));
}
