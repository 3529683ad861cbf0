// Loaded only with a namespace, since the table of RPCs would slow down the first page.
export { rpcNamed } from '../../../../shared/access/rpc-table.ts';
export { narrowedAnswer, narrowedList } from '../../../../shared/namespace/lists.ts';
