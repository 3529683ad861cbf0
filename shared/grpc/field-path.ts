import { rpcAt } from '../access/rpc-table.ts';
import { typesOf } from './contract.ts';

/**
 * Returns the path of a field from the root of the request of a call. Checks name the fields of a job, or of another message
 * in the request, as if it stood alone. Undefined if the request has no such field.
 */
export function pathInRequest(callPath: string, field: string): string | undefined {
  const rpc = rpcAt(callPath);
  if (rpc === undefined) return undefined;
  const { request } = typesOf(rpc.name);
  const [first = ''] = field.split(/[.[]/);
  if (Object.hasOwn(request.fields, first)) return field;
  const holder = request.fieldsArray.find(
    ({ resolvedType: type }) => type && 'fields' in type && Object.hasOwn(type.fields, first),
  );
  return holder && `${holder.name}.${field}`;
}
