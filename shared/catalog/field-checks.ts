/** Checks of fields that several kinds of the catalog have. */
import { type FieldCheck, matching, refuse } from '../job/field-checks.ts';

export const entryNameCheck = matching(
  /^[A-Za-z0-9][A-Za-z0-9._:@/-]{0,127}$/,
  'give 1 to 128 of the characters A-Z a-z 0-9 . _ : @ / -, with a letter or digit first',
  false,
);

export const groupPatternCheck = matching(
  /^(?!$)[A-Za-z0-9._:-]{0,64}\*?$/,
  'give the name of a group, or its beginning with a * after it',
  false,
);

/** The check of a text that is one of these words. */
export function word(words: readonly string[]): FieldCheck {
  return (value, field) =>
    words.includes(value as string) ? value : refuse(field, value, `give one of ${words.join(', ')}`);
}

/** Lets a check accept the empty text, too. */
export function orEmpty(check: FieldCheck): FieldCheck {
  return (value, field) => (value === '' ? value : check(value, field));
}
