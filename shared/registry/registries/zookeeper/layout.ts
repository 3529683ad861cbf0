import { checkDocumentPath, checkName } from '../../limits.ts';
import type { Member, MemberKind } from '../../registry.ts';
import type { Connection } from './connection.ts';
import { codeOf } from './zk-error.ts';

/** The ZooKeeper paths of one cluster. */
export interface Layout {
  members(kind: MemberKind): string;
  member(member: Member): string;
  election(name: string): string;
  document(path: string): string;
}

/** Returns the paths under `{chroot}/lts/{cluster}`. Throws INVALID_ARGUMENT for an invalid cluster name. */
export function layoutOf(chroot: string, cluster: string): Layout {
  const root = `${chroot}/lts/${checkName('cluster', cluster)}`;
  const members = (kind: MemberKind): string => `${root}/members/${kind}`;
  return {
    members,
    // The incarnation makes the name unique. The node id is only for readability, and is cut to fit a name.
    member: (member) =>
      `${members(member.kind)}/${member.nodeId.replaceAll(/[^A-Za-z0-9._-]/g, '_').slice(0, 64)}-${member.incarnation}`,
    election: (name) => `${root}/elections/${checkName('election', name)}`,
    // All documents share a folder, so that none blocks another. Paths cannot contain ":".
    document: (path) => `${root}/documents/${checkDocumentPath(path).replaceAll('/', ':')}`,
  };
}

/** The path without its last name. */
export function parentOf(path: string): string {
  return path.slice(0, path.lastIndexOf('/'));
}

/**
 * Creates a persistent node and its missing parents. Existing ones are accepted as they are. It goes upwards only from a
 * missing node, because an ACL may close the folders above.
 */
export async function ensurePath(connection: Connection, path: string): Promise<void> {
  // Without the right to create, ZooKeeper refuses a create even for an existing node.
  if (path === '' || (await connection.exists(path)) !== null) return;
  try {
    await withFolder(connection, parentOf(path), () => connection.create(path, Buffer.alloc(0), 'PERSISTENT'));
  } catch (error) {
    if (codeOf(error) !== 'NODE_EXISTS') throw error;
  }
}

/** Does the work; when its folder is missing, creates that and does the work again. */
export async function withFolder<T>(connection: Connection, folder: string, work: () => Promise<T>): Promise<T> {
  try {
    return await work();
  } catch (error) {
    if (codeOf(error) !== 'NO_NODE') throw error;
    await ensurePath(connection, folder);
    return await work();
  }
}
