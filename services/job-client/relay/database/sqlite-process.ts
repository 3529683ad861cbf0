/* The child process of sqlite-connection.ts. It answers each statement, and ends when its parent disconnects or dies. */
import Sqlite from 'better-sqlite3';
import { messageOf } from '../../../../shared/errors/lts-error.ts';
import type { SqliteReply, SqliteRequest } from './sqlite-connection.ts';

/** Opens the file anew, because a restore may have replaced it, and an open connection would keep the log of the old one. */
function answer({ sql, values }: SqliteRequest): SqliteReply {
  let db: Sqlite.Database | undefined;
  try {
    // The parent tries a locked statement again, until its deadline.
    db = new Sqlite(process.argv[2], { fileMustExist: true, timeout: 0 });
    const statement = db.prepare(sql);
    if (statement.reader) return { result: { rows: statement.all(values), changes: 0 } };
    return { result: { rows: [], changes: statement.run(values).changes } };
  } catch (error) {
    return { message: messageOf(error), code: (error as { code?: unknown }).code };
  } finally {
    db?.close();
  }
}

// A reply cannot be sent after the parent has gone, which is no error.
process.on('message', (request: SqliteRequest) => process.send?.(answer(request), undefined, {}, () => undefined));
// A module that NODE_OPTIONS has loaded may keep the process alive.
process.on('disconnect', () => process.exit());
// A terminal or systemd signals this process too, while the parent still needs it to drain.
for (const signal of ['SIGINT', 'SIGTERM']) process.on(signal, () => undefined);
