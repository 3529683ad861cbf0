/** A message in the JSON of the console, or the draft of one. */
export type Values = Readonly<Record<string, unknown>>;

/** Typed text that is no value of its field. It stays in the draft, so that it can be corrected. */
export class Unparsed {
  readonly text: string;

  constructor(text: string) {
    this.text = text;
  }

  toString(): string {
    return this.text;
  }
}

/** Returns the value at a path such as workflow.steps.0.name. The empty path is the root. */
export function valueAt(root: unknown, path: string): unknown {
  return partsOf(path).reduce((value, name) => (value as Values | undefined)?.[name], root);
}

/** Returns the entries of the list at a path. */
export function listAt(root: unknown, path: string): readonly Values[] {
  return (valueAt(root, path) as Values[] | undefined) ?? [];
}

/** Returns a copy with another value at a path. Undefined removes the value, and each message that this leaves empty. */
export function withValue(root: Values, path: string, value: unknown): Values {
  return (changed(root, partsOf(path), value) as Values | undefined) ?? {};
}

function changed(parent: unknown, [name, ...rest]: readonly string[], value: unknown): unknown {
  if (name === undefined) return value;
  const before = (parent as Values | undefined)?.[name];
  const after = changed(before, rest, value);
  if (after === before) return parent;
  if (Array.isArray(parent)) return parent.with(Number(name), after ?? {});
  if (after !== undefined) return { ...(parent as Values), [name]: after };
  const { [name]: _, ...others } = parent as Values;
  return Object.keys(others).length === 0 ? undefined : others;
}

function partsOf(path: string): string[] {
  return path.split('.').filter(Boolean);
}

/** Compares two values, whatever the order of their members. JSON has large numbers as texts. */
export function isSame(a: unknown, b: unknown): boolean {
  if (typeof a !== 'object' || typeof b !== 'object' || a === null || b === null)
    return a === b || ([typeof a, typeof b].toSorted().join() === 'number,string' && Number(a) === Number(b));
  const names = Object.keys(a);
  return (
    names.length === Object.keys(b).length &&
    names.every((name) => Object.hasOwn(b, name) && isSame((a as Values)[name], (b as Values)[name]))
  );
}
