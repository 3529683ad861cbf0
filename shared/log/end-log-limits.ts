/** The largest log that travels with the result of its run, and is stored with its end. */
export const endLogLimits = { lines: 32, chars: 8_192 } as const;
