import { didYouMean } from './nearest-name.ts';

/** Reports unknown options, which plain JavaScript would let pass. */
export function unknownOptions(given: object, known: readonly string[]): string[] {
  return Object.keys(given).flatMap((name) =>
    known.includes(name)
      ? []
      : [`${name}: there is no such option${didYouMean(name === 'concurrency' ? 'workThreads' : name, known)}`],
  );
}
