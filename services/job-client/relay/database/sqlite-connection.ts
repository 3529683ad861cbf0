/*
 * Opens the SQLite file of an application in a child process. The relay may run inside that application, whose driver
 * can have its own copy of SQLite. Two copies in one process do not see each other's locks, and damage the file.
 */
import { fork } from 'node:child_process';
import { entryUrl } from '../../../../shared/entry-url.ts';
import type { Connection, Result } from './connection.ts';

export interface SqliteRequest {
  sql: string;
  values: readonly string[];
}

export type SqliteReply = { result: Result } | { message: string; code: unknown };

const endedText = 'the process that has the file open has ended';

/** The file is opened by each statement, which fails if that is not possible. */
export function openSqlite(file: string): Connection {
  const child = fork(entryUrl(new URL('sqlite-process.js', import.meta.url)), [file], {
    // The options of the application's command, such as its debugger, are not for this process.
    execArgv: [],
    serialization: 'advanced',
    stdio: ['ignore', 'ignore', 'inherit', 'ipc'],
  });
  /** The statements without a reply, oldest first. */
  const pending: PromiseWithResolvers<Result>[] = [];
  const failAll = (error: Error): void => {
    for (const { reject } of pending.splice(0)) reject(error);
  };
  child.on('error', failAll);
  child.on('disconnect', () => failAll(new Error(endedText)));
  child.on('message', (reply: SqliteReply) => {
    const statement = pending.shift();
    if ('result' in reply) statement?.resolve(reply.result);
    else statement?.reject(Object.assign(new Error(reply.message), { code: reply.code }));
  });
  const destroy = (): void => {
    if (child.connected) child.disconnect();
  };
  return {
    run(sql, values) {
      if (!child.connected) return Promise.reject(new Error(endedText));
      const statement = Promise.withResolvers<Result>();
      pending.push(statement);
      child.send({ sql, values } satisfies SqliteRequest);
      return statement.promise;
    },
    close: async () => destroy(),
    destroy,
  };
}
