/*
 * A namespace is a prefix of groups: `test` turns `shop` into `test:shop`. Only clients and workers know it, so keys,
 * filters and partitions of trackers stay as they are. The empty namespace changes nothing.
 */

export const namespaceForm = /^[A-Za-z0-9][A-Za-z0-9._-]{0,31}$/;
export const namespaceRule = '1 to 32 of A-Z a-z 0-9 . _ -, with a letter or digit first';

/** The namespace with which a name or pattern begins, or the empty text. */
export function namespaceOf(name: string): string {
  const prefix = name.slice(0, Math.max(0, name.indexOf(':')));
  return namespaceForm.test(prefix) ? prefix : '';
}

export function isInNamespace(namespace: string, name: string): boolean {
  return namespace === '' || name.startsWith(`${namespace}:`);
}

/** The full form of a name or pattern. A full one and the empty text stay as they are, as does a value that is no text. */
export function inNamespace(namespace: string, name: string): string {
  return typeof name !== 'string' || name === '' || isInNamespace(namespace, name) ? name : `${namespace}:${name}`;
}

/** The short form of a name, from which `inNamespace` makes the same full one again. */
export function withoutNamespace(namespace: string, name: string): string {
  const short = name.slice(namespace.length + 1);
  return inNamespace(namespace, short) === name ? short : name;
}

/** Checks the option of a library. Returns its problems. */
export function namespaceProblems(given: unknown): string[] {
  const isValid = given === undefined || given === '' || (typeof given === 'string' && namespaceForm.test(given));
  return isValid ? [] : [`namespace: ${JSON.stringify(given)} is not ${namespaceRule}`];
}
