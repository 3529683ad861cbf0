import { readdirSync } from 'node:fs';
import { basename, dirname, join, resolve } from 'node:path';
import { quoted } from '../../../../shared/errors/quoted.ts';
import { UsageError } from '../../usage-error.ts';

/** A setting of Spring Boot: the parts of its name as they are written, and its value. */
export type Setting = [path: string[], value: string];

/** A YAML document with its settings, and the profile in the name of its file. */
export interface SpringDocument {
  settings: Setting[];
  fileProfile: string | undefined;
}

/** A file of an application. It is not `isNamed` if it was only found beside another. */
export interface SpringFile {
  file: string;
  profile: string | undefined;
  isNamed: boolean;
}

const fileForm = /^application(?:-(.+))?\.(?:ya?ml|properties)$/;

/** Returns the name of a setting as Spring compares it: in lower case and without dashes. */
export function keyOf(path: readonly string[]): string {
  return path.join('.').toLowerCase().replaceAll(/[-_]/g, '');
}

/** Lists the values of a document. A key with dots is a path, except for the name of a job. */
export function flatten(value: unknown, path: string[] = []): Setting[] {
  if (typeof value === 'string') return value === 'null' ? [] : [[path, value]];
  return Object.entries(value ?? {}).flatMap(([name, member]) => {
    const isJob = keyOf(path) === 'elasticjob.jobs' && typeof member !== 'string';
    return flatten(member, [...path, ...(isJob ? [name] : name.split('.'))]);
  });
}

/** Groups files by application. An `application.yml` brings the files of its profiles with it. */
export function applicationsOf(files: readonly string[]): SpringFile[][] {
  const groups = new Map<string | number, string[]>();
  for (const [at, file] of files.entries()) {
    const key = fileForm.test(basename(file)) ? dirname(resolve(file)) : at;
    groups.getOrInsert(key, []).push(file);
  }
  const profileOf = (file: string): string | undefined => fileForm.exec(basename(file))?.[1];
  return [...groups].map(([folder, named]) => {
    const hasBase = typeof folder === 'string' && named.some((file) => profileOf(file) === undefined);
    const isOther = (name: string): boolean => fileForm.test(name) && !named.some((file) => basename(file) === name);
    const all = [
      ...named,
      ...(hasBase
        ? namesIn(folder)
            .filter(isOther)
            .map((name) => join(folder, name))
        : []),
    ];
    return all.map((file) => ({
      file,
      profile: all.length > 1 ? profileOf(file) : undefined,
      isNamed: named.includes(file),
    }));
  });
}

function namesIn(folder: string): string[] {
  try {
    return readdirSync(folder);
  } catch (error) {
    throw new UsageError(`cannot read ${folder}: ${(error as Error).message}`);
  }
}

/**
 * Returns the settings of the base and the active profiles; later ones override earlier ones. `profiles` is empty if
 * none has settings of ElasticJob. Throws UsageError if the active ones are not known.
 */
export function activeSettings(
  file: string,
  documents: readonly SpringDocument[],
  given: readonly string[] | undefined,
): { settings: Setting[]; profiles: string[] } {
  const base = documents.filter((each) => profilesIn(each).length === 0).flatMap(({ settings }) => settings);
  const relevant = documents.filter(({ settings }) => settings.some(([path]) => keyOf(path).startsWith('elasticjob.')));
  const choices = [...new Set(relevant.flatMap(profilesIn))];
  if (choices.length === 0) return { settings: base, profiles: [] };
  const chosen = given ?? listOf(base, 'spring.profiles.active');
  const active = new Set(listOf(base, 'spring.profiles.include'));
  const membersOf = (name: string): string[] => listOf(base, keyOf(['spring.profiles.group', name]));
  const activate = (name: string): void => {
    if (active.has(name)) return;
    active.add(name);
    const own = documents.filter((each) => profilesIn(each).join() === name).flatMap(({ settings }) => settings);
    for (const member of [...membersOf(name), ...listOf(own, 'spring.profiles.include')]) activate(member);
  };
  for (const name of chosen) activate(name);
  const known = new Set(['default', ...documents.flatMap(profilesIn), ...listOf(base, 'spring.profiles.active')]);
  const isUnknown = (name: string): boolean => /[$@]/.test(name) || (!known.has(name) && membersOf(name).length === 0);
  if (chosen.length === 0 || chosen.some(isUnknown))
    throw new UsageError(
      `${file} has settings of ElasticJob for the profiles ${choices.map(quoted).join(', ')}; name the active ones with --profile, or give --profile default for none`,
    );
  const rankOf = ({ fileProfile }: SpringDocument): number => [...active].indexOf(fileProfile ?? '');
  const taken = relevant.filter((each) => isActive(file, each, active)).toSorted((a, b) => rankOf(a) - rankOf(b));
  return { settings: taken.flatMap(({ settings }) => settings), profiles: [...active] };
}

function conditionsOf({ settings }: SpringDocument): string[] {
  return [...listOf(settings, 'spring.config.activate.onprofile'), ...listOf(settings, 'spring.profiles')];
}

function profilesIn(document: SpringDocument): string[] {
  return [document.fileProfile ?? '', ...conditionsOf(document)].flatMap((text) => text.match(/[^\s!&|()]+/g) ?? []);
}

function isActive(file: string, document: SpringDocument, active: ReadonlySet<string>): boolean {
  if (document.fileProfile !== undefined && !active.has(document.fileProfile)) return false;
  const expression = conditionsOf(document).join('|').replaceAll(/\s/g, '');
  if (expression.includes('('))
    throw new UsageError(`${file} has the profiles ${quoted(expression)}; write them without brackets`);
  const holds = (term: string): boolean => (term.startsWith('!') ? !active.has(term.slice(1)) : active.has(term));
  return expression === '' || expression.split('|').some((terms) => terms.split('&').every(holds));
}

/** Reads the last definition of a list, in the form of YAML or with commas. */
function listOf(settings: readonly Setting[], key: string): string[] {
  const items = settings.filter(([path]) => keyOf(path).replace(/\.\d+$/, '') === key);
  const first = items.findLastIndex(([path]) => !/^[1-9]\d*$/.test(path.at(-1) ?? ''));
  return items
    .slice(first)
    .flatMap(([, value]) => value.split(',').map((item) => item.trim()))
    .filter(Boolean);
}
