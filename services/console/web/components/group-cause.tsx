import type { JSX } from 'preact';
import type { Queue } from '../state/calls.ts';
import { useWatch } from '../state/live.ts';
import { t } from '../texts/texts.ts';
import { whyGroupWaits } from './run-table.tsx';

/** Wait reasons that are only consequences of another cause, and say nothing about the group. */
const secondaryReasons = ['WAIT_REASON_BEHIND_OTHERS', 'WAIT_REASON_SAME_TASK_RUNNING'];

/** Shows why the ready runs of a group do not start. If the queue's numbers do not tell, it has one run explained. */
export function GroupCause({ queue }: { queue: Queue }): JSX.Element | null {
  const known = whyGroupWaits(queue);
  const group = queue.node_group ?? '';
  const isAsked = known === undefined;
  const found = useWatch(
    'AdminService/ListInstances',
    isAsked ? { node_group: group, states: ['INSTANCE_STATE_READY'], page_size: 1 } : undefined,
  );
  const id = found.data?.instances?.[0]?.instance_id;
  const causes = useWatch(
    'AdminService/ExplainInstance',
    isAsked && id !== undefined ? { instance_id: id } : undefined,
  );
  if (known !== undefined) return <>{known}</>;
  const list = causes.data?.causes ?? [];
  const cause = list.find(({ reason = '' }) => !secondaryReasons.includes(reason)) ?? list[0];
  if (cause === undefined) return null;
  const name = (cause.reason ?? '').replace('WAIT_REASON_', '') as keyof typeof t.reasons;
  return <span title={cause.message}>{t.reasons[name] ?? cause.message}</span>;
}
