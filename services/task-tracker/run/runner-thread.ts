import { parentPort, workerData } from 'node:worker_threads';
import { inCleanContext } from '../../../shared/clean-context.ts';
import { LtsError } from '../../../shared/errors/lts-error.ts';
import { systemClock } from '../../../shared/time/clock.ts';
import { Tracer } from '../../../shared/trace/open-telemetry.ts';
import { ThreadSink } from '../feed/thread-feed.ts';
import { ReportBuffer } from '../report/report-buffer.ts';
import { startHooks } from './hooks.ts';
import { loadRunners, loadTracing } from './load-runners.ts';
import { runJob } from './run-job.ts';
import { makeRunnerTable, type RunnerTable } from './runner-table.ts';
import { Run } from './run.ts';
import type { RunnerThreadSettings, ToRunnerThread } from './thread-messages.ts';

/** Entry point of a runner's own thread. Runs one task at a time, as the main thread would. */
function serve(port: NonNullable<typeof parentPort>, runners: RunnerTable, tracer: Tracer | undefined): void {
  const reportBuffer = new ReportBuffer((message) => port.postMessage(message), systemClock);
  let current: Run | undefined;
  port.on('message', (message: ToRunnerThread) => {
    if (message.kind === 'abort') return current?.abort(message.why);
    if (message.kind === 'flushed') return (current?.feed?.sink as ThreadSink | undefined)?.flushed(message);
    if (message.kind === 'stop') return void stop();
    const run = new Run(message.facts, Buffer.from(message.job));
    current = run;
    const { mastership } = message;
    const deps = {
      runners,
      reportBuffer,
      clock: systemClock,
      mastership: () => mastership,
      namespace,
      logLines,
      openFeed: () => new ThreadSink((each) => port.postMessage(each)),
      onEnd: () => undefined,
    };
    // The main thread has the span of the attempt. Here it is only the active parent.
    if (tracer === undefined) inCleanContext(runJob, run, deps);
    else inCleanContext(() => tracer.within(tracer.contextOf(run.trace), () => runJob(run, deps)));
  });
}

if (parentPort === null) throw new LtsError('INTERNAL', 'the runner thread is started by the worker only');
const { url, namespace, logLines } = workerData as RunnerThreadSettings;
// This is already the runner's own thread, so `thread: true` is ignored here.
const loaded = await loadRunners(url);
const runners = makeRunnerTable(withoutThreads(loaded), undefined);
const api = await loadTracing(url);
const stopErrors: unknown[] = [];
const stopHooks = await startHooks(loaded, (error) => stopErrors.push(error));
serve(parentPort, runners, api && new Tracer(api));

/** Ends the thread after its `stop` hooks. The error of one becomes that of the thread. */
async function stop(): Promise<void> {
  await stopHooks();
  if (stopErrors.length > 0) throw stopErrors[0];
  process.exit();
}

function withoutThreads(given: Awaited<ReturnType<typeof loadRunners>>): typeof given {
  if (typeof given === 'function') return given;
  return Object.fromEntries(
    Object.entries(given).map(([type, entry]) => [type, typeof entry === 'function' ? entry : entry.run]),
  );
}
