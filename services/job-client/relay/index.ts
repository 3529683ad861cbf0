/* The table of an outbox, for the commands of `lts outbox`. */
export { Database } from './database/database.js';
export { countOldRows, moveOldRows, oldRowsText } from './old-outbox.js';
export { submitSchema } from './submit-sql.js';
export { countRows, findOutbox, getsNewId, refusedRows, type RefusedTableRow, resendRow } from './tables.js';
