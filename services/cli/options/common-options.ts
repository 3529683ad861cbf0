import { text, verbatim } from '../../../shared/config/kinds.ts';

// Options that several commands share. The flag (--kebab-case) follows from the key. Options of a command are read only
// from its command line, never from the environment or a file.

export const taskId = {
  schema: text({ word: 'id' }),
  description: 'Name under which the job or schedule was submitted.',
};
export const group = { schema: text(), description: 'Group of workers (queue) that runs the job.' };

/** Form of a limit key. As in jobs, a character outside the basic plane counts once, although its `length` is 2. */
export const limitKeyText = { max: 256, pattern: /^.{1,128}$/su, form: 'a text of 1 to 128 characters' } as const;

/** Options that select a run or a schedule by task and group. */
export const selectorOptions = { taskId, group };

export const requestId = {
  schema: verbatim({ max: 256, word: 'id', pattern: /./s, form: 'a text of 1 to 256 bytes' }),
  description: 'Request id with which the job was submitted. Needs --group.',
};

export const runOptions = { ...selectorOptions, requestId };

/** Base of an option whose value parse-time.ts reads. */
export const time = { schema: text({ word: 'time' }) };

export const causeOption = {
  schema: text({ pattern: /^[0-9a-f]{16}$/, form: 'an id that `lts failure list` prints', word: 'cause' }),
  description: 'Only jobs that failed for this cause, as `lts failure list` names it.',
} as const;

export const noteOption = {
  schema: verbatim({ max: 1_000 }),
  description: 'Why no repair is needed. It is stored with each run and in the audit.',
} as const;
