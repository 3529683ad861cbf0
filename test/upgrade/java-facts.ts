// Reads the public signatures of the Java library from its source, so that the check needs no Java.
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Facts } from './promises.js';

/** Returns a declaration as one word. Only the parameters of a record keep their names, which are its accessors. */
function signatureOf(declaration: string): string {
  const text = declaration.replaceAll(/\b(public|final|synchronized) /g, '').trim();
  const unnamed = text.startsWith('record ') ? text : text.replaceAll(/(?<!,) \w+(?=[,)])/g, '');
  return unnamed.replaceAll(/,\s+/g, ',').replaceAll(/\s+/g, '_');
}

/** Returns the components of each record of Spring's settings, one by one, since a new setting breaks no application. */
function settingFacts(code: string): Facts {
  const records = code.replaceAll(/@\w+(\([^)]*\))?/g, '').matchAll(/record (\w+)\(([^)]*)\)/g);
  const componentsOf = (list: string): string[] =>
    list.split(/,\s*\n/).map((text) => text.trim().replaceAll(/\s+/g, '_'));
  return Object.fromEntries([...records].map(([, name, list = '']) => [`spring settings ${name}`, componentsOf(list)]));
}

/** Returns the declarations of the public type in a source text, and of its public members. */
export function javaSourceFacts(source: string): Facts {
  const code = source.replaceAll(/"(?:\\.|[^"\\\n])*"|\/\*[^]*?\*\/|\/\/.*/g, '');
  const [, kind, name] = /^public (?:\w+ )*?(class|@?interface|record|enum) (\w+)/m.exec(code) ?? [];
  if (name === undefined) return {};
  if (code.includes('@ConfigurationProperties(')) return settingFacts(code);
  const declarations = kind?.endsWith('interface') ? /^(public | {2}[\w<])[^{;=]*/gm : /^( {2})?public [^{;=]*/gm;
  const signatures = (code.match(declarations) ?? []).map(signatureOf);
  // An attribute of an annotation may gain a default.
  const attributes = kind === '@interface' ? signatures.map((each) => each.replace(/_default.*/, '')) : [];
  return { [`java ${name}`]: [...new Set([...signatures, ...attributes])] };
}

/** Returns the public signatures of the Java library of a checkout. */
export function javaFacts(root: string): Facts {
  const folder = join(root, 'clients/java');
  const sources = readdirSync(folder, { recursive: true, encoding: 'utf8' })
    .filter((name) => /src\/main\/java\/.*\.java$/.test(name))
    .map((name) => readFileSync(join(folder, name), 'utf8'));
  return Object.fromEntries(sources.flatMap((source) => Object.entries(javaSourceFacts(source))));
}
