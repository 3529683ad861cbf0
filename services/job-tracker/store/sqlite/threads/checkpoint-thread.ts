// Moves a long log into the file while the writer continues.
import Database from 'better-sqlite3';
import { workerData } from 'node:worker_threads';

const db = new Database((workerData as { file: string }).file, { fileMustExist: true });
db.pragma('synchronous = FULL');
db.pragma('wal_autocheckpoint = 0');
db.pragma('wal_checkpoint(PASSIVE)');
db.close();
