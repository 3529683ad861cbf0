/**
 * Lets `instanceof` recognise the objects of this class in other copies of the package: runners may be bundled, or run by a
 * global `lts`. Otherwise a returned failure would be an ordinary value, and so a success.
 */
export function shareClass(shared: { prototype: object }, name: string): void {
  const mark = Symbol.for(`light-task-scheduler.${name}`);
  Object.defineProperty(shared.prototype, mark, { value: true });
  Object.defineProperty(shared, Symbol.hasInstance, {
    value(this: object, value: unknown): boolean {
      // Subclasses inherit this method, and keep the usual meaning.
      if (this !== shared) return Function.prototype[Symbol.hasInstance].call(this, value);
      return typeof value === 'object' && value !== null && mark in value;
    },
  });
}
