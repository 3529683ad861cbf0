import { type AnyScope, type Message, type Rpc, textIn, withEntriesIn } from '../access/rpc-row.ts';
import { inNamespace, isInNamespace } from './names.ts';

/** The scope of a list of all groups. Undefined for other calls, and for lists of certain groups or of one run. */
function openScope(namespace: string, { scope }: Rpc, request: Message): AnyScope | undefined {
  if (namespace === '' || typeof scope === 'string' || scope.list === undefined) return undefined;
  const groups = (scope.groups === undefined ? undefined : request[scope.groups]) as string[] | undefined;
  return textIn(request, scope.group) || textIn(request, 'parent') || groups?.length ? undefined : scope;
}

/** Limits the request for a list of all groups to those of the namespace, if it has a field for that. */
export function narrowedList(namespace: string, rpc: Rpc, request: Message): Message {
  const field = openScope(namespace, rpc, request)?.groups;
  return field === undefined ? request : { ...request, [field]: [inNamespace(namespace, '*')] };
}

/** Removes the entries of other namespaces from a list of all groups. Not every request and server can filter. */
export function narrowedAnswer(namespace: string, rpc: Rpc, request: Message, response: Message): Message {
  const scope = openScope(namespace, rpc, request);
  return scope === undefined ? response : withEntriesIn(scope, response, (group) => isInNamespace(namespace, group));
}
