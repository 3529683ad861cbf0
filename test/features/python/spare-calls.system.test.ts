// System parts: python.
import { expect, it } from 'vitest';
import { python } from '../../harness/libraries/programs.ts';

/** A worker whose calls go to the function `serve`. Its first poll gets task `a`, and no call times out. */
function play(code: string): Promise<string> {
  const program = `
import threading, time
from light_task_scheduler import *
from light_task_scheduler import _session
_session._MAX_SPARE_PAUSE = 0.02
def task(name): return dict(instance_id=name, attempt=1, fencing_token=1, job={'task_id': name, 'node_group': 'g'})
tasks, tries, thawed = [task('a')], [], threading.Event()
def hang():
    if not thawed.wait(40): print('no spare call came'); thawed.set()
class Fake(Client):
    def call(self, method, request, **options):
        reply = {kind: [{} for _ in request[kind]] for kind in ('ends', 'extends') if kind in request}
        if reply: return {**reply, **(serve(request) or {})}
        time.sleep(0.02)
        return {'tasks': [tasks.pop()] if tasks else []}
worker = Worker(Fake('http://127.0.0.1:1'), 'g', threads=1, lease=3600, grace=600)
${code}
worker._runner()(run)
worker.run()`;
  return python('-c', program).result();
}

it.concurrent('a result passes five calls that hang, and the task of a late reply still runs', async () => {
  const output = await play(`
def serve(request):
    if 'ends' not in request or thawed.is_set(): return
    tries.append(request)
    if len(tries) > 5:
        threading.Timer(0.2, thawed.set).start()
        return {'ends': [{'was_over': True}]}
    hang()
    return {'tasks': [task('b')] if 'poll' in request else []}
def run(task):
    print(task.instance_id)
    if task.instance_id == 'b': worker.stop()`);
  expect(output).toBe('a\nb\n');
});

it.concurrent('extensions go on while one hangs, and its log lines are sent once', async () => {
  const output = await play(`
hangs = threading.Event()
def serve(request):
    [item] = request.get('ends') or request['extends']
    if item.get('progress') == 0.5: thawed.set()
    for line in item.get('logs', ()): print(line['text']); hangs.set(); hang()
def run(task): task.log('line'); hangs.wait(); task.progress(0.5); thawed.wait(); worker.stop()`);
  expect(output).toBe('line\n');
});
