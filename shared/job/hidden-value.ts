/** The placeholder for a value that job lists hide. */
export const hiddenValue = '(hidden)';
