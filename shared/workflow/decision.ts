/* The console loads this file, so it imports nothing. */

/** The signal that holds the decision about an approval. No caller can use its name. */
export const decisionSignal = '@decision';

/** Maximum length of a comment in a refusal, whose message is limited. */
const maxShownComment = 300;

/** The decision about an approval. Its JSON is the value of the signal, and the result of the run. */
export interface Decision {
  decision: 'approved' | 'rejected';
  /** Name in the caller's token. Empty if the servers require no tokens. */
  by: string;
  /** Time in ISO 8601. */
  at: string;
  comment: string;
}

/** Returns the decision in the result of an approval. Undefined if nobody has decided. */
export function readDecision(result: string): Decision | undefined {
  try {
    return result.startsWith('{"decision":') ? (JSON.parse(result) as Decision) : undefined;
  } catch {
    return undefined;
  }
}

/** Describes the rejection in the result of an approval. Undefined if it has none. */
export function rejectionText(result: string): string | undefined {
  const { decision, by, at, comment } = readDecision(result) ?? {};
  if (decision !== 'rejected') return undefined;
  return `rejected${by ? ` by ${by}` : ''} at ${at}${comment ? `: ${Array.from(comment).slice(0, maxShownComment).join('')}` : ''}`;
}
