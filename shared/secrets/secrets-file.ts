import { dirname, resolve } from 'node:path';
import { z } from 'zod';
import { readConfigFile, readRegularFile, withoutFinalNewline } from '../config/config-file.ts';
import { hostEnvironment } from '../config/host-environment.ts';
import { listSchemaOf, schemaOf } from '../config/kind-schemas.ts';
import { path, target, text } from '../config/kinds.ts';
import { messageOf } from '../errors/lts-error.ts';
import { secretNameForm, secretNameRule } from './references.ts';

/** An entry of --secrets. */
export interface Secret {
  /** Servers to which calls may send it, in the form of --allow-targets. */
  targets: readonly string[];
  /** Programs that may get it, in the form of --allow-programs. */
  programs: readonly string[];
  /** The value at this moment. Throws an Error that names the secret and its source. */
  read(): string;
}

/** The secrets of a process, by name. */
export type Secrets = ReadonlyMap<string, Secret>;

export const noSecrets: Secrets = new Map();

/** Maximum size of a secret. Encoded, it still fits into the text that is kept beyond a cut: see mask.ts. */
const maxValueBytes = 16 * 1024;

const entrySchema = z
  .strictObject(
    {
      file: schemaOf(path('file')).optional(),
      env: schemaOf(text({ pattern: /^[^=\0]+$/, form: 'the name of a variable' })).optional(),
      targets: listSchemaOf(target()).default([]),
      programs: listSchemaOf(text()).default([]),
    },
    {
      error: ({ code }) =>
        code === 'invalid_type' ? 'give { file: PATH } or { env: NAME }, not the value' : undefined,
    },
  )
  .refine(({ file, env }) => (file === undefined) !== (env === undefined), 'give either file or env');

const fileSchema = z
  .record(z.string().regex(secretNameForm), entrySchema, {
    error: ({ code }) => (code === 'invalid_key' ? `a name has ${secretNameRule}` : 'give an entry for each name'),
  })
  .default({});

/** Reads the file of --secrets, but not the values, which may be provided later. Throws CONFIG_INVALID. */
export function readSecrets(file: string): Secrets {
  const entries = Object.entries(readConfigFile('secrets', file, fileSchema));
  return new Map(
    entries.map(([name, { file: valueFile, env = '', targets, programs }]) => {
      const source = valueFile === undefined ? { env } : { file: resolve(dirname(file), valueFile) };
      return [name, { targets, programs, read: () => readValue(name, source) }];
    }),
  );
}

function readValue(name: string, source: { file: string } | { env: string }): string {
  try {
    const value = withoutFinalNewline(
      'file' in source ? readRegularFile(source.file, maxValueBytes) : variable(source),
    );
    if (value.trim() === '') throw new Error('it is empty');
    return value;
  } catch (error) {
    const from = 'file' in source ? source.file : `the variable ${source.env}`;
    throw new Error(`secret ${name} cannot be read from ${from}: ${messageOf(error)}`, { cause: error });
  }
}

function variable({ env }: { env: string }): string {
  const [value] = Object.values(hostEnvironment([env]));
  if (typeof value !== 'string') throw new Error('it is not set');
  if (Buffer.byteLength(value) > maxValueBytes) throw new Error('it has more than 16 KiB');
  return value;
}
