/*
 * A tracker that has worked on a promoted replica and then meets the former primary leaves a note in that server's
 * catalog. So trackers without another record of it refuse that server too, and so does a backup.
 * An adoption deletes the note, and it is gone once the server follows the new primary. Its name is the installation,
 * and its revision the newer timeline.
 */

const kind = 'promotion';

/** Does not wait for a synchronous standby, since the former primary has lost its own. */
export const writeNoteText = `INSERT INTO lts.catalog AS c (kind, name, revision, changed_at, body)
  SELECT '${kind}', $1::text, $2::bigint, $3::bigint, '{}' WHERE set_config('synchronous_commit', 'local', true) <> ''
  ON CONFLICT (kind, name) DO UPDATE SET revision = excluded.revision WHERE c.revision < excluded.revision`;

export const anyNoteText = `SELECT FROM lts.catalog WHERE kind = '${kind}'`;

export const readNoteText = `SELECT name AS value FROM lts.catalog WHERE kind = '${kind}' AND name = $1 AND revision > $2`;

/** Deletes the notes, and stores the time of the adoption, which ends the other records. See timelines.ts. */
export const adoptText = `WITH notes AS (DELETE FROM lts.catalog WHERE kind = '${kind}')
  INSERT INTO lts.catalog AS c (kind, name, revision, changed_at, body) VALUES ('adoption', 'store', 1, $1, $2)
  ON CONFLICT (kind, name) DO UPDATE SET changed_at = greatest(excluded.changed_at, c.changed_at + 1), body = $2`;

export const readAdoptionText = `SELECT changed_at::text AS value FROM lts.catalog WHERE kind = 'adoption'`;
