/* The tables of an outbox, for the commands of `lts outbox`. */
export { Database } from './database/database.js';
export { submitSchema } from './submit-sql.js';
export { countRows, findTables, getsNewId, refusedRows, type RefusedTableRow, resendRow } from './tables.js';
