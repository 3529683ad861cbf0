/** Start of the result of an at-most-once run with shards that has failed because a hook may have begun before. */
export const lostHookPrefix = 'a lost or interrupted attempt may have called the hook ';
