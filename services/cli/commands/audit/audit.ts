import { rpcs } from '../../../../shared/access/rpc-table.ts';
import type { ValuesOf } from '../../../../shared/config/settings.ts';
import type { AuditEntry__Output } from '../../../../shared/grpc/generated/lts/v1/AuditEntry.ts';
import type { ListAuditRequest } from '../../../../shared/grpc/generated/lts/v1/ListAuditRequest.ts';
import type { ListAuditResponse__Output } from '../../../../shared/grpc/generated/lts/v1/ListAuditResponse.ts';
import { systemClock } from '../../../../shared/time/clock.ts';
import type { exportAuditOptions, listAuditOptions } from './options.ts';
import type { Column } from '../../output/columns.ts';
import type { ClientHandler } from '../../command.ts';
import { counted } from '../../../../shared/text/counted.ts';
import { groupFilter } from '../../options/group-filter.ts';
import { formatTime } from '../../output/output.ts';
import { parsePeriod } from '../../options/parse-time.ts';
import { printPages } from '../../output/print-pages.ts';
import type { Target } from '../../target.ts';
import { toJson } from '../../output/to-json.ts';

const columns: readonly Column<AuditEntry__Output>[] = [
  ['time', ({ at }) => formatTime(at)],
  ['caller', ({ caller, address }) => caller || address],
  ['call', ({ method }) => method],
  ['group', ({ node_group: group }) => group],
  [
    'target',
    ({ target, jobs, method }) => target || (jobs === 0 ? '' : counted(jobs, method === 'SubmitJobs' ? 'job' : 'call')),
  ],
  ['runs', ({ run_count: count }) => (count === 0 ? '' : String(count)), 'rare'],
  ['tasks', ({ task_ids: tasks }) => tasks.join(', '), 'rareText'],
  ['result', ({ reason }) => reason || 'OK'],
  ['change', ({ new_value: value }) => value, 'rare'],
  ['before', ({ old_value: value }) => value, 'rare'],
];

/** Finds a method by name, ignoring case. An unknown name is passed on, because the server may be newer. */
function findMethod(name = ''): string {
  return rpcs.find(({ method }) => method.toLowerCase() === name.toLowerCase())?.method ?? name;
}

function filterOf({ caller, call, group, id, from, before }: ValuesOf<typeof exportAuditOptions>): ListAuditRequest {
  const now = systemClock.now();
  return {
    caller: caller ?? '',
    method: findMethod(call),
    ...groupFilter(group),
    target: id ?? '',
    ...parsePeriod(from, before, now),
  };
}

function readPage(target: Target, request: ListAuditRequest): Promise<ListAuditResponse__Output> {
  return target.call('AdminService/ListAudit', request);
}

/** lts audit list: lists audit entries, newest first. */
export const listAudit: ClientHandler<ValuesOf<typeof listAuditOptions>> = async ({ options, target, output }) => {
  const filter = filterOf(options);
  await printPages(output, { columns, limit: options.limit }, async (place) => {
    const { entries: items, next_page_token } = await readPage(target, { ...filter, ...place });
    return { items, next_page_token };
  });
  return 'ok';
};

/** lts audit export: prints all matching entries as JSON lines. */
export const exportAudit: ClientHandler<ValuesOf<typeof exportAuditOptions>> = async ({ options, target }) => {
  const filter = filterOf(options);
  for (let token: string | undefined = ''; token !== undefined;) {
    const page: ListAuditResponse__Output = await readPage(target, { ...filter, page_size: 1_000, page_token: token });
    const text = page.entries.map((entry) => `${toJson(entry)}\n`).join('');
    if (text !== '' && !process.stdout.write(text))
      await new Promise((resolve) => process.stdout.once('drain', resolve));
    token = page.next_page_token || undefined;
  }
  return 'ok';
};
