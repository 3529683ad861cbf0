import type { UntypedHandleCall } from '@grpc/grpc-js';
import { GroupSet } from '../../../shared/access/group-set.ts';
import type { Handlers } from '../../../shared/grpc/handlers.ts';
import { unaryHandlers } from '../../../shared/grpc/unary-handlers.ts';
import type { Alerts } from '../operations/alerts/alerts.ts';
import type { Catalog } from '../store/catalog/catalog.ts';
import type { Ownership } from '../core/ownership/ownership.ts';
import { listedProblems, toProblemMessage } from '../operations/problems/overview.ts';
import type { ProblemWatch } from '../operations/problems/problem-watch.ts';
import { retireOutbox } from '../operations/problems/relay-reports.ts';
import type { QueueStore } from '../store/queue-store.ts';
import { acknowledgeLosses } from '../store/rewinds.ts';
import { pageOf } from '../../../shared/grpc/pages.ts';

export interface AlertServiceDeps {
  ownership: Pick<Ownership, 'requireAccepting'>;
  catalog: Catalog;
  store: Pick<QueueStore, 'catalog'>;
  problems: ProblemWatch;
  alerts: Alerts;
}

const maxListed = 1_000;

/** Serves AlertService. Every tracker lists the problems, also one that owns nothing or is cut off from the store. */
export function alertService(handlers: Handlers, deps: AlertServiceDeps): Record<string, UntypedHandleCall> {
  const { ownership, catalog, alerts } = deps;
  return unaryHandlers<'AlertService'>(handlers, {
    ListProblems: async ({ node_group: group, page_token: token }) => {
      await deps.problems.refresh();
      const { problems, unknown, isTruncated } = deps.problems.overview();
      const listed = listedProblems(problems).filter(
        (each) => group === '' || each.node_group === '' || new GroupSet([each.node_group]).has(group),
      );
      const { page, more, nextToken } = pageOf(listed, token, maxListed);
      return {
        problems: page.map(toProblemMessage),
        next_page_token: nextToken,
        unknown_partitions: unknown.length,
        truncated: isTruncated || more > 0,
      };
    },
    ListNotices: async () => {
      await catalog.refresh();
      return { notices: alerts.notices() };
    },
    AcknowledgeRewind: async ({ subject }) => {
      ownership.requireAccepting();
      return { acknowledged: (await acknowledgeLosses(deps.store.catalog, subject)).length };
    },
    RetireOutbox: async ({ name }) => {
      ownership.requireAccepting();
      await retireOutbox(catalog, name);
      return {};
    },
    TestChannel: async ({ name }) => {
      ownership.requireAccepting();
      return { error: await alerts.test(name) };
    },
  });
}
