/* The payload of a typed submit, as JSON. It is checked as the runner will read it. */
import { LtsError } from '../../../shared/errors/lts-error.ts';
import { plainJson } from '../../../shared/text/plain-json.ts';
import { toPlain } from '../run/json-text.ts';
import { withoutDropped } from './dropped-members.ts';
import { type Checker, fromJson } from './schema.ts';

export interface SentPayload {
  json: string;
  /** The value that the runner will get. */
  output: unknown;
  /** Whether the schema reads every member of the JSON. */
  isWhole: boolean;
}

/** Leaves out the members that the schema drops. Throws INVALID_ARGUMENT for a value that would arrive as another. */
export function sentPayload(checker: Checker<unknown>, payload: unknown): SentPayload {
  const found = { object: false, bigInt: false };
  const json = plainJson(
    payload,
    'payload',
    () => (found.object = true),
    () => (found.bigInt = true),
  );
  if (found.bigInt) checker.requireBigInts(payload);
  const { input, value: output } = checker.accept(fromJson(json));
  if (found.object || found.bigInt) checker.requireUnchanged(payload, json, output);
  const kept = withoutDropped(checker, input, output);
  const isStripped = kept !== input && kept !== undefined;
  return { json: isStripped ? JSON.stringify(kept, toPlain) : json, output, isWhole: kept !== undefined };
}

/** Throws INVALID_ARGUMENT for a Date or Buffer, which only a schema can restore. */
export function uncheckedPayload(type: string, payload: unknown): SentPayload {
  const json = plainJson(payload, 'payload', (kind) => {
    throw new LtsError(
      'INVALID_ARGUMENT',
      `the payload of ${type} has a ${kind}, which the runner would get as JSON; give the type a schema that restores it, or send a text`,
    );
  });
  return { json, output: fromJson(json), isWhole: false };
}
