/** The runner of a worker process that a test kills. It ignores its cancel. */
export const runners = {
  slow: (): Promise<never> => {
    process.stdout.write('step began\n');
    return new Promise(() => undefined);
  },
};
