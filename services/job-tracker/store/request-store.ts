/*
 * The record of request ids. The commit that admits a job or schedule also stores its `RequestKey` with the first
 * answer. A key that is stored already makes the store refuse the transition, so no race admits a request twice.
 *
 * A record needs no other row, so it outlasts a removal by size. `purge` deletes it once its submission has ended
 * before the retention.
 */

/** The request id of a submission. */
export interface RequestKey {
  /** Hash of the group and the request id, in the form of a UUID. The text itself is not stored. */
  key: string;
  /** Hash of the fields that a resend does not change. */
  content: number;
}

/** The first submission of a request id. */
export interface RequestRow extends RequestKey {
  id: string;
  type: string;
  first: 'accepted' | 'replaced' | 'duplicate';
  /** The run or schedule that it has replaced, or of which it is a duplicate. Otherwise empty. */
  existingId: string;
}

/** First answers by the number in the column `answer`. */
export const firstAnswers = ['accepted', 'replaced', 'duplicate', 'accepted', 'replaced'] as const;

/** Number of records that one step of a purge checks. */
export const requestsPerStep = 500;
