/* The table of an outbox, for the commands of `lts outbox`. */
export { Database } from './database/database.ts';
export { countOldRows, moveOldRows, oldRowsText } from './old-outbox.ts';
export { submitSchema } from './submit-sql.ts';
export { countRows, findOutbox, getsNewId, refusedRows, type RefusedTableRow, resendRow } from './tables.ts';
