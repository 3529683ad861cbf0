import { isId } from '../ids.ts';
import { flag, matching, message, refuse, time, whole } from './field-checks.ts';
import { batchOf, maxParallelParts } from '../workflow/batches.ts';
import { nameCheck, taskIdCheck } from './names/name-rule.ts';

export { taskIdCheck };

/*
 * Checks of the values that name tasks, groups and runs, in jobs and in requests.
 */

export const groupForm = /^[A-Za-z0-9._:-]{1,64}$/;

const keyForm = /^[^\0\p{Cs}]{1,128}$/u;
const keyRule = 'give a text of 1 to 128 characters without NUL';
const groupRule = 'give 1 to 64 of the characters A-Z a-z 0-9 . _ : -';

export const limitKeyCheck = matching(keyForm, keyRule, true);
export const requiredKeyCheck = matching(keyForm, keyRule, false);
export const groupCheck = matching(groupForm, groupRule, false);
export const optionalGroupCheck = matching(groupForm, groupRule, true);

export function instanceIdCheck(value: unknown, field: string): unknown {
  return typeof value === 'string' && (value === '' || isId(value))
    ? value
    : refuse(field, value, 'give a UUIDv7 in lower case, or leave it out');
}

/** Checks the id of a submission, which users mistake for a free idempotency key. */
export function submissionIdCheck(value: unknown, field: string): unknown {
  return typeof value === 'string' && (value === '' || isId(value))
    ? value
    : refuse(field, value, 'give a UUIDv7 in lower case, or leave it out. For any other text there is request_id');
}

export function requestIdCheck(value: unknown, field: string): unknown {
  // Lone surrogates all have the same encoding.
  return typeof value === 'string' && Buffer.byteLength(value) <= 256 && !/\p{Cs}/u.test(value)
    ? value
    : refuse(field, value, 'give a text of at most 256 bytes of UTF-8');
}

const labelCheck = matching(/^[0-9a-f.]{1,32}$/, 'give 1 to 32 of the characters 0-9 a-f .', true);

export const parentCheck = message({
  instance_id: instanceIdCheck,
  fencing_token: whole(0, Number.MAX_SAFE_INTEGER, ''),
  repeats: instanceIdCheck,
  step: flag,
  added_by: instanceIdCheck,
  occurrence: whole(0, 2 ** 31 - 1, ''),
  wait_number: whole(0, 2 ** 31 - 1, ''),
  max_parallel: whole(0, maxParallelParts, ''),
  origin: (origin, field) => {
    const batch = typeof origin === 'string' ? batchOf({ origin }) : undefined;
    if (batch === undefined) return labelCheck(origin, field);
    nameCheck(batch, 'the name of a batch');
    return origin;
  },
});

export const rootRunCheck = message({
  task_id: taskIdCheck,
  scheduled_time: time,
  scheduled: flag,
  under_key: flag,
  key_depth: whole(1, 2 ** 31 - 1, ''),
  under_at_most_once: flag,
});
