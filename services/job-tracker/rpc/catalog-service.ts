import type { UntypedHandleCall } from '@grpc/grpc-js';
import { rightsOf } from '../../../shared/access/passed-caller.ts';
import type { Handlers } from '../../../shared/grpc/handlers.ts';
import { unaryHandlers } from '../../../shared/grpc/unary-handlers.ts';
import type { CatalogRequests } from '../features/definitions/catalog-requests.ts';
import type { Ownership } from '../core/ownership/ownership.ts';

export interface CatalogDeps {
  ownership: Pick<Ownership, 'requireAccepting'>;
  catalogRequests: CatalogRequests;
}

/** Serves CatalogService. Any owner answers from the store. */
export function catalogService(handlers: Handlers, deps: CatalogDeps): Record<string, UntypedHandleCall> {
  const requests = (): CatalogRequests => {
    deps.ownership.requireAccepting();
    return deps.catalogRequests;
  };
  return unaryHandlers<'CatalogService'>(handlers, {
    ListCatalog: (request, call) => requests().list(request, rightsOf(call)),
    GetCatalogEntry: async ({ kind, name }, call) => ({ entry: await requests().get(kind, name, rightsOf(call)) }),
    PutCatalogEntry: (request, call) => requests().put(request, rightsOf(call)),
    DeleteCatalogEntry: async (request, call) => {
      await requests().delete(request, rightsOf(call));
      return {};
    },
  });
}
