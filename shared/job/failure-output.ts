/** The first line of a failure of a script or web call. Its last output, or the body of the response, follows. */
const outputHeadPattern =
  /^(?:exit code \d+|the program was ended by \w+|status \d{3}|the response lacks the expected text)(?=\n|$)/;

/** Returns the first line of a failure of a script or web call. Undefined for other messages. */
export function outputHeadOf(message: string): string | undefined {
  return outputHeadPattern.exec(message)?.[0];
}

/** The message of a run without the output in it, which needs the role `inspect` like log lines. */
export function withoutOutput(message: string): string {
  return outputHeadOf(message) ?? message;
}

export const timedOut = (limitMs: number | undefined): string => `timed out after ${limitMs} ms`;

/** Part of the message of a cancelled run whose data period is done. */
export const completedDespiteCancel = 'the runner has completed without seeing the cancel';
