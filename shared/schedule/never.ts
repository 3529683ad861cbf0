/*
 * A schedule with @never starts only as a follower or by hand. Stores end a schedule that has no next time, so it gets one
 * that never comes, and that is not shown.
 */

export const neverAt: number = Date.UTC(9999, 0);

export function isNever(expression: string): boolean {
  return expression.trim().toLowerCase() === '@never';
}

/** Whether a schedule runs at each start of a worker. It is stored like one with @never. */
export function isReboot(expression: string): boolean {
  return expression.trim().toLowerCase() === '@reboot';
}

export function hasNoTimes(expression: string): boolean {
  return isNever(expression) || isReboot(expression);
}
