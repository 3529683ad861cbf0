/* Kinds of settings as schemas, for files with nested entries. Apart from kinds.ts, so that commands do not load zod. */
import { z } from 'zod';
import { entriesOf, type SettingKind } from './kinds.ts';

/** The schema of a single value of this kind. */
export function schemaOf<T>(kind: SettingKind<T>): z.ZodType<T> {
  return z.union([z.string(), z.number(), z.boolean()]).transform((raw, context): T => {
    const value = kind.read(raw);
    if (value !== undefined) return value;
    context.addIssue({ code: 'custom', message: kind.form });
    return z.NEVER;
  });
}

/** The schema of values of this kind in a list, or with commas between them. A problem names its entry. */
export function listSchemaOf<T>(item: SettingKind<T>): z.ZodType<T[]> {
  return z.preprocess((raw) => entriesOf(raw), z.array(schemaOf(item)));
}
