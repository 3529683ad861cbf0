import { readFileSync, renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { accessFor, inProcessHost } from '../grpc/in-process.ts';

/** Identifies the nodes that take over each other's stores: only those of the same scope do. */
export interface StoreScope {
  kind: 'job-client' | 'task-tracker';
  cluster: string;
  /** Node group. Empty for services without one. */
  nodeGroup: string;
  /**
   * The endpoints of the cluster: see endpointsOf. Clusters with the same name and no common endpoint count as
   * different.
   */
  endpoints: readonly string[];
}

/** The identity of a folder's owner. */
export interface FolderIdentity extends StoreScope {
  nodeId: string;
}

/**
 * The file from which other processes read the identity. They must not open the folder's database while its owner
 * lives.
 */
export const identityFile = 'identity.json';

/** Writes the identity file atomically. The caller holds the owner lock. */
export function writeIdentity(folder: string, identity: FolderIdentity): void {
  const { kind, cluster, nodeGroup, nodeId, endpoints } = identity;
  const path = join(folder, identityFile);
  const text = JSON.stringify({ kind, cluster, nodeGroup, nodeId, endpoints });
  // A restart on a full disk has no room to write it again.
  if (text === JSON.stringify(readIdentity(folder))) return;
  writeFileSync(`${path}.new`, `${text}\n`);
  renameSync(`${path}.new`, path);
}

/** Reads the identity file. Undefined if the folder is of an earlier version, or the file cannot be read. */
export function readIdentity(folder: string): FolderIdentity | undefined {
  try {
    const { kind, cluster, nodeGroup, nodeId, endpoints } = JSON.parse(
      readFileSync(join(folder, identityFile), 'utf8'),
    ) as Partial<FolderIdentity>;
    if (
      (kind !== 'job-client' && kind !== 'task-tracker') ||
      typeof cluster !== 'string' ||
      typeof nodeGroup !== 'string' ||
      typeof nodeId !== 'string'
    )
      return undefined;
    return {
      kind,
      cluster,
      nodeGroup,
      nodeId,
      endpoints: Array.isArray(endpoints) ? endpoints.filter((each) => typeof each === 'string') : [],
    };
  } catch {
    return undefined;
  }
}

/** The servers of a ZooKeeper connection string, each with its path; without one the addresses of the trackers. */
export function endpointsOf(trackers: readonly string[], zookeeper: string | undefined): string[] {
  // A replica may have another address at each start.
  if (accessFor(trackers) !== undefined) return [inProcessHost];
  if (zookeeper === undefined) return [...trackers];
  const slash = zookeeper.indexOf('/');
  const [servers, path] = slash < 0 ? [zookeeper, ''] : [zookeeper.slice(0, slash), zookeeper.slice(slash)];
  return servers.split(',').map((server) => server.trim() + path);
}

/** Whether both have the same names; one node may be given other endpoints from one start to the next. */
export function sameNames(a: StoreScope, b: StoreScope): boolean {
  return a.kind === b.kind && a.cluster === b.cluster && a.nodeGroup === b.nodeGroup;
}

/** Whether both belong to the same cluster and group for certain. */
export function sameScope(a: StoreScope, b: StoreScope): boolean {
  return sameNames(a, b) && a.endpoints.some((endpoint) => b.endpoints.includes(endpoint));
}
