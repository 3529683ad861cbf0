import { isLarge, previewOf } from '../../../../shared/text/result-size.ts';

/** Returns the columns of `ended` for a run's message. A large one is in `result`, which lists and searches do not read. */
export function endedTexts(message: string): { message: string; result: string | undefined } {
  return isLarge(message) ? { message: previewOf(message), result: message } : { message, result: undefined };
}
