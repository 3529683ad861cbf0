import { LtsError } from '../../../shared/errors/lts-error.js';
import { refuse } from '../../../shared/job/field-checks.js';
import { isPromiseLike } from '../run/lazy-result.js';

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

  validate(value: unknown): Validated<Output> | Promise<Validated<Output>> {
    return this.#schema === undefined ? { value: value as Output } : this.#schema['~standard'].validate(value);
  }

  /**
   * Returns the output for a JSON text. Throws INVALID_ARGUMENT.
   *
   * @param given the value that the text was made from
   */
  read(json: string, given?: unknown): Output {
    const checked = this.validate(fromJson(json));
    if (isPromiseLike(checked)) {
      checked.then(undefined, () => undefined);
      throw new LtsError(
        'INVALID_ARGUMENT',
        `the schema of ${this.type} is asynchronous, as all of Yup are, or one of its transforms or refinements has thrown; check such things in the runner`,
      );
    }
    if (checked.issues) throw new LtsError('INVALID_ARGUMENT', this.textOf(checked.issues, given));
    return checked.value;
  }

  textOf(issues: readonly Issue[], given?: unknown): string {
    const named = issues.slice(0, maxNamedIssues).map(({ path = [], message }) => {
      const keys = path.map((each) => String(typeof each === 'object' ? each.key : each));
      const hint =
        valueAt(given, keys) instanceof Date ? ' (a Date travels as an ISO string; check that, and transform it)' : '';
      return `${[this.#field, ...keys].join('.')}: ${message}${hint}`;
    });
    const more = issues.length > maxNamedIssues ? `; and ${issues.length - maxNamedIssues} more` : '';
    return `the ${this.#field} does not fit the type ${this.type}: ${named.join('; ')}${more}`;
  }
}

export function fromJson(json: string): unknown {
  return json === '' ? undefined : JSON.parse(json);
}

export function valueAt(root: unknown, path: readonly string[]): unknown {
  return path.reduce((value, name) => (value as Record<string, unknown> | null | undefined)?.[name], root);
}
