import { isDeepStrictEqual } from 'node:util';
import { LtsError } from '../../../shared/errors/lts-error.ts';
import { refuse } from '../../../shared/job/field-checks.ts';
import { isPromiseLike } from '../run/lazy-result.ts';
import {
  asDate,
  asDateOrBigInt,
  convertedAt,
  isDateOrBigInt,
  type Path,
  pathsWhere,
  valueAt,
  withExactIntegers,
} from './restored-values.ts';

/** A schema of any library that implements Standard Schema, such as Zod, Valibot or ArkType. */
export interface PayloadSchema<Input = unknown, Output = Input> {
  readonly '~standard': {
    readonly validate: (value: unknown) => Validated<Output> | Promise<Validated<Output>>;
    readonly types?: { readonly input: Input; readonly output: Output } | undefined;
  };
}

export type Validated<Output> =
  | { readonly value: Output; readonly issues?: undefined }
  | { readonly issues: readonly Issue[] };

/** The answer of a schema. `restored` is the input that it has accepted, if that has a Date or BigInt in place of a text. */
export type Checked<Output> = Validated<Output> & { readonly restored?: unknown };

interface Issue {
  readonly message: string;
  readonly path?: readonly (PropertyKey | { readonly key: PropertyKey })[] | undefined;
}

const maxNamedIssues = 5;

/** The schema of the payload or the result of a job type. Without one, any value fits. */
export class Checker<Output> {
  readonly type: string;
  readonly #field: 'payload' | 'result';
  readonly #schema: PayloadSchema<unknown, Output> | undefined;

  constructor(type: string, field: 'payload' | 'result', schema: PayloadSchema<unknown, Output> | undefined) {
    [this.type, this.#field, this.#schema] = [type, field, schema];
    if (schema !== undefined && typeof schema?.['~standard']?.validate !== 'function')
      refuse(field, schema, 'give a Standard Schema, such as one of Zod 3.24 or newer');
  }

  /** Checks a JSON value. Where the schema refuses a text, it gets the Date or BigInt that the text stands for. */
  validate(value: unknown): Checked<Output> | Promise<Checked<Output>> {
    const checked = this.validateAsIs(value);
    return isPromiseLike(checked) || !checked.issues ? checked : this.#validateRestored(value, checked.issues);
  }

  #validateRestored(json: unknown, firstIssues: readonly Issue[]): Checked<Output> {
    let value = json;
    let issues = firstIssues;
    // A schema may report further issues only when the first ones are gone.
    for (;;) {
      const next = convertedAt(value, issues.map(pathOf), asDateOrBigInt);
      const checked = next === undefined ? undefined : this.validateQuietly(next);
      if (checked === undefined) break;
      if (!checked.issues) return { value: checked.value, restored: next };
      value = next;
      issues = checked.issues;
    }
    // A union reports one issue for all its members.
    const texts = issues
      .map(pathOf)
      .flatMap((path) => pathsWhere(valueAt(value, path), (each) => typeof each === 'string', path));
    for (const convert of [asDate, asDateOrBigInt]) {
      const next = convertedAt(value, texts, convert);
      const checked = next === undefined ? undefined : this.validateQuietly(next);
      if (checked && !checked.issues) return { value: checked.value, restored: next };
    }
    // Digits that do not fit as a BigInt either were more likely meant as a text or a number.
    const firstByPath = new Map(firstIssues.map((issue) => [pathOf(issue).join('.'), issue]));
    const reported = (issue: Issue): Issue =>
      typeof valueAt(value, pathOf(issue)) === 'bigint' ? (firstByPath.get(pathOf(issue).join('.')) ?? issue) : issue;
    return { issues: issues.map(reported) };
  }

  /** Returns undefined if a transform of the schema fails on the value, or the schema is asynchronous. */
  validateQuietly(value: unknown): Validated<Output> | undefined {
    try {
      const checked = this.validateAsIs(value);
      if (!isPromiseLike(checked)) return checked;
      checked.then(undefined, () => undefined);
    } catch {
      // The issues of the value as it came are reported instead.
    }
    return undefined;
  }

  /** Throws INVALID_ARGUMENT if the schema refuses a BigInt of the given value. */
  requireBigInts(given: unknown): void {
    const direct = this.validateQuietly(given);
    const refused = direct?.issues?.filter((issue) => typeof valueAt(given, pathOf(issue)) === 'bigint') ?? [];
    if (refused.length > 0) throw new LtsError('INVALID_ARGUMENT', this.textOf(refused));
  }

  /**
   * Throws INVALID_ARGUMENT if a Date or BigInt would arrive as another value.
   *
   * @param output what the schema gives for the JSON of the given value
   * @param mayBeText whether it may arrive as its text, where the schema takes that too
   */
  requireUnchanged(given: unknown, json: string, output: unknown, mayBeText = false): void {
    const lost = this.#findChanged(given, json, output).find(
      (path) => !mayBeText || typeof valueAt(output, path) !== 'string',
    );
    if (lost === undefined) return;
    const kind = valueAt(given, lost) instanceof Date ? 'Date' : 'BigInt';
    const arrival = typeof valueAt(output, lost) === 'string' ? 'a text' : 'another value';
    throw new LtsError(
      'INVALID_ARGUMENT',
      `${[this.#field, ...lost].join('.')} is a ${kind} that would arrive as ${arrival}; give ${this.type} a schema that takes no text there`,
    );
  }

  /** Returns the paths of each Date or BigInt for which the schema gives another value if it has travelled as JSON. */
  #findChanged(given: unknown, json: string, output: unknown): Path[] {
    const watched = pathsWhere(given, isDateOrBigInt);
    if (watched.length === 0) return [];
    // A schema may change its input, so it gets a copy.
    const validateCopy = (): Validated<Output> | undefined =>
      this.validateQuietly(convertedAt(fromJson(json), watched, asDateOrBigInt));
    const direct = validateCopy();
    if (direct === undefined || direct.issues) return [];
    const differsIn = (other: unknown, path: Path): boolean =>
      !isDeepStrictEqual(valueAt(direct.value, path), valueAt(other, path));
    const changed = watched.filter((path) => differsIn(output, path));
    if (changed.length === 0) return [];
    // A transform may give another value at each call.
    const again = valueAt(validateCopy(), ['value']);
    return changed.filter((path) => !differsIn(again, path));
  }

  validateAsIs(value: unknown): Validated<Output> | Promise<Validated<Output>> {
    return this.#schema === undefined ? { value: value as Output } : this.#schema['~standard'].validate(value);
  }

  /** Returns the output for a JSON text. Throws INVALID_ARGUMENT. */
  read(json: string): Output {
    const exact = this.exactReading(json);
    const checked = exact === undefined ? undefined : this.validate(exact);
    return checked && 'value' in checked && !checked.issues ? checked.value : this.accept(fromJson(json)).value;
  }

  /** Returns the reading of a JSON text that a schema gets first, if it has integers that a number would round. */
  exactReading(json: string): unknown {
    return this.#schema && withExactIntegers(json);
  }

  /** Returns the output for a JSON value, and the input that the schema has accepted. Throws INVALID_ARGUMENT. */
  accept(json: unknown): { value: Output; input: unknown } {
    const checked = this.validate(json);
    if (isPromiseLike(checked)) {
      checked.then(undefined, () => undefined);
      throw new LtsError(
        'INVALID_ARGUMENT',
        `the schema of ${this.type} is asynchronous, as all of Yup are, or one of its transforms or refinements has thrown; check such things in the runner`,
      );
    }
    if (checked.issues) throw new LtsError('INVALID_ARGUMENT', this.textOf(checked.issues));
    return { value: checked.value, input: checked.restored ?? json };
  }

  textOf(issues: readonly Issue[]): string {
    const named = issues
      .slice(0, maxNamedIssues)
      .map((issue) => `${[this.#field, ...pathOf(issue)].join('.')}: ${issue.message}`);
    const more = issues.length > maxNamedIssues ? `; and ${issues.length - maxNamedIssues} more` : '';
    return `the ${this.#field} does not fit the type ${this.type}: ${named.join('; ')}${more}`;
  }
}

export function fromJson(json: string): unknown {
  return json === '' ? undefined : JSON.parse(json);
}

export function pathOf({ path = [] }: Issue): Path {
  return Array.from(path, (each) => String(typeof each === 'object' ? each.key : each));
}
