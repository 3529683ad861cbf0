import { Worker, type WorkerOptions } from 'node:worker_threads';
import { entryUrl } from './entry-url.ts';

/**
 * Starts a thread that runs the module `entry`. A thread inherits the flags of its process, and under `--input-type`
 * Node.js starts no file. So the thread starts from a line that imports the file.
 */
export function startThread(entry: URL, options: WorkerOptions): Worker {
  const line = `import ${JSON.stringify(entryUrl(entry).href)};`;
  return new Worker(new URL(`data:text/javascript,${encodeURIComponent(line)}`), options);
}
