/** A set of node groups. A name that ends with `*` stands for all groups with that prefix. */
export class GroupSet {
  readonly #names: ReadonlySet<string>;
  readonly #prefixes: readonly string[];

  constructor(patterns: Iterable<string>) {
    const all = [...new Set(patterns)];
    this.#names = new Set(all.filter((each) => !each.endsWith('*')));
    this.#prefixes = all.flatMap((each) => (each.endsWith('*') ? [each.slice(0, -1)] : []));
  }

  has(group: string): boolean {
    return this.#names.has(group) || this.#prefixes.some((prefix) => group.startsWith(prefix));
  }

  /** Whether the set has all groups that match a name or a pattern such as `etl-*`. */
  includes(pattern: string): boolean {
    if (!pattern.endsWith('*')) return this.has(pattern);
    return this.#prefixes.some((prefix) => pattern.slice(0, -1).startsWith(prefix));
  }

  /** Whether the set has any group that matches a name or a pattern. */
  overlaps(pattern: string): boolean {
    if (this.includes(pattern)) return true;
    return pattern.endsWith('*') && this.patterns.some((own) => own.startsWith(pattern.slice(0, -1)));
  }

  get isAll(): boolean {
    return this.#prefixes.includes('');
  }

  get isEmpty(): boolean {
    return this.#names.size + this.#prefixes.length === 0;
  }

  get patterns(): string[] {
    return [...this.#names, ...this.#prefixes.map((prefix) => `${prefix}*`)];
  }

  toString(): string {
    return this.patterns.join(', ');
  }
}
