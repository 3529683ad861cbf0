import Table from 'cli-table3';
import type { Admin } from '../../harness/cluster/admin.ts';
import { group } from '../../harness/cluster/cluster.ts';

export const say = (text: string): void => void process.stdout.write(`${text}\n`);

function showTable(rpc: string, head: string[], rows: (string | number)[][]): void {
  const table = new Table({ head, style: { head: [], border: [], compact: true } });
  table.push(...rows);
  say(`lts.v1.AdminService/${rpc}\n${table.toString()}`);
}

/** Shows the JobTrackers, and returns the name of the leader. */
export async function showElection(admin: Admin): Promise<string> {
  const { map, holders } = await admin.cluster();
  const trackers = map?.trackers ?? [];
  const rows = trackers.map(({ node_id, address, leader }) => {
    const held = holders.filter((holder) => holder.node_id === node_id);
    const partitions = held.map(({ partition, epoch }) => `${partition} (${epoch})`);
    return [node_id, address, leader ? 'leader' : 'follower', partitions.join(', ')];
  });
  showTable('GetCluster', ['JobTracker', 'address', 'role', 'partitions (epoch)'], rows);
  return trackers.find(({ leader }) => leader)?.node_id ?? '';
}

export async function showQueues(admin: Admin): Promise<void> {
  const queues = await admin.queues();
  const rows = queues.map((each) => [each.node_group, each.waiting, each.ready, each.executing, each.feedback]);
  showTable('ListQueues', ['group', 'waiting', 'ready', 'executing', 'feedback'], rows);
}

export function showCallsToTry(gateway: string): void {
  const task = { task_id: 'hello', node_group: group };
  const calls = {
    'JobService/SubmitJob': { job: { ...task, type: 'echo', payload: btoa('world') } },
    'AdminService/GetInstance': task,
    'AdminService/GetCluster': {},
    'AdminService/ListQueues': {},
    'AdminService/ListNodes': {},
    'FailStoreService/ListEntries': {},
  };
  say('\nTry these in another terminal:');
  for (const [method, request] of Object.entries(calls))
    say(`  grpcurl -plaintext -d '${JSON.stringify(request)}' ${gateway} lts.v1.${method}`);
}
