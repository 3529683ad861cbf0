"""
A TaskTracker in Python. Usage: python3 worker.py HOST:PORT[,HOST:PORT...] NODE_GROUP with the addresses of the JobTrackers.
SIGTERM: finishes what runs, then leaves.
"""
import itertools, os, queue, signal, sys, threading, time, uuid

import grpc
import parts
from lts.v1 import instance_pb2 as instances
from lts.v1 import worker_service_pb2 as work
from lts.v1.worker_service_pb2_grpc import WorkerServiceStub

SLOTS = 4
TYPES = ['default', 'echo', 'square', 'sum', 'wait']
KEEP = (work.REFUSAL_REASON_NOT_OWNER, work.REFUSAL_REASON_LOADING)


def run(task, stop, channel, needs_no_slot):
    """The work itself. Returns the message of a success; what it raises is an EXCEPTION, which may be retried."""
    job = task.job
    if job.type == 'sum':  # maps: a part for each number; reduces: adds their squares up
        parts.add(channel, task, stop, [(f'part-{number}', 'square', number.encode()) for number in job.payload.decode().split(',')])
        needs_no_slot()
        return str(sum(int(part.message) for part in parts.results(channel, task, stop)))
    if job.type == 'square':
        return str(int(job.payload) ** 2)
    if job.type == 'wait':
        stop.wait(float(job.payload or 60))  # seconds
    return f'{job.task_id} got {job.payload.decode()}'


class Stop(threading.Event):
    """Set when a run has to end; `outcome` then says as what its attempt ends."""
    outcome = None

    def end(self, outcome):
        self.outcome = self.outcome or outcome
        self.set()


def later(seconds, call, *args):
    timer = threading.Timer(seconds, call, args)
    timer.daemon = True
    timer.start()
    return timer


class Worker:
    def __init__(self, group):
        random = int(time.time() * 1000) << 80 | int.from_bytes(os.urandom(10), 'big')
        self.incarnation = str(uuid.UUID(int=random & ~(0xF << 76 | 3 << 62) | 7 << 76 | 2 << 62))  # a UUIDv7 per process
        self.group, self.leaving, self.lock = group, False, threading.Lock()
        self.master = work.WorkResponse().master
        self.running, self.results = {}, {}  # by (instance, attempt); a result is kept until it is acked
        self.frames, self.granted = queue.SimpleQueue(), 0
        self.waiting, self.channel = set(), None  # runs that only wait for their parts
        self.epochs, self.store = {}, ''  # the highest epoch by store and partition, over all streams
        self.grace, self.alone = 30, None  # seconds without an owner; the timer of them

    def session(self, channel):
        """One stream. After a lost one the same incarnation comes back and still has its attempts. Returns the next owner, if it is named."""
        owner, self.channel = '', channel
        with self.lock:
            self.frames, self.flying, self.sequence = queue.SimpleQueue(), {}, 0
            self.granted = SLOTS - len(self.running.keys() - self.waiting)
            self.send(hello=work.Hello(node_id='python-1', incarnation=self.incarnation, node_group=self.group, types=TYPES, work_threads=SLOTS))
        for frame in WorkerServiceStub(channel).Work(iter(self.frames.get, None)):
            kind = frame.WhichOneof('frame')
            if kind == 'welcome':
                self.grace = frame.welcome.grace / 1000
            elif kind == 'owns':  # The tracker asks what this worker has; nothing comes before the answer.
                self.store = frame.owns.store_id
                if any([self.displaced(each.partition, each.epoch) for each in frame.owns.partitions]):
                    return ''
                if self.alone:
                    self.alone.cancel()
                    self.alone = None
                with self.lock:
                    held = [work.HeldAttempt(instance_id=i, attempt=a, finished=(i, a) in self.results) for i, a in self.running | self.results]
                self.send(inventory=work.Inventory(held=held, end=True, question=frame.owns.question))
                self.report()
                self.tell_waiting(self.waiting)
                self.send(slots=work.Slots(granted=self.granted, leaving=self.leaving))
            elif kind == 'tasks':
                for task in frame.tasks.tasks:
                    if self.displaced(task.partition, task.epoch):
                        return ''
                    self.take(task)
            elif kind == 'cancels':
                for each in frame.cancels.attempts:
                    if stop := self.running.get((each.instance_id, each.attempt)):
                        stop.end(instances.ATTEMPT_OUTCOME_CANCELLED)
            elif kind == 'results_ack':
                with self.lock:
                    key = self.flying.pop(frame.results_ack.sequence)
                    if not any(refusal.reason in KEEP for refusal in frame.results_ack.refusals):
                        del self.results[key]
            elif kind == 'master':  # Said again and again; without that this worker is no master after frame.master.lease milliseconds.
                if frame.master != self.master:
                    self.master = frame.master
                    print('master', 'self' if self.master.self else self.master.node_id, self.master.token, flush=True)
            elif kind == 'ping':
                self.send(pong=work.Pong(nonce=frame.ping.nonce, running=len(self.running), clock=int(time.time() * 1000)))
                self.report()
            elif kind == 'drain':  # This tracker is about to go; what runs goes on and is reported to the next one.
                owner = frame.drain.owner
                self.frames.put(None)
            if self.leaving and not self.running and not self.results:
                self.send(goodbye=work.Goodbye())
                self.frames.put(None)
        return owner

    def displaced(self, partition, epoch):
        """Whether a later owner has shown itself: then this tracker gives no work any more, and its stream is closed."""
        known = self.epochs.get((self.store, partition), 0)
        self.epochs[self.store, partition] = max(known, epoch)
        if epoch < known:
            self.frames.put(None)
            time.sleep(1)
        return epoch < known

    def lost(self):
        """There is no stream: after the grace time others may be given what runs here."""
        self.alone = self.alone or later(self.grace, self.give_up)

    def give_up(self):
        for stop in list(self.running.values()):
            stop.end(instances.ATTEMPT_OUTCOME_INTERRUPTED)

    def leave(self):
        self.leaving = True
        self.send(slots=work.Slots(granted=self.granted, leaving=True))

    def take(self, task):
        key = task.instance_id, task.attempt
        with self.lock:
            if key in self.running or key in self.results:
                self.granted += 1
                return  # It is here already, and its result comes.
            if self.leaving:  # It was on its way: without a start it goes to another worker.
                self.results[key] = work.TaskResult(instance_id=key[0], attempt=key[1], outcome=instances.ATTEMPT_OUTCOME_INTERRUPTED)
            else:
                stop = self.running[key] = Stop()
                threading.Thread(target=self.attempt, args=(task, stop), daemon=True).start()
        self.report()

    def needs_no_slot(self, key):
        with self.lock:
            self.waiting.add(key)
            self.granted += 1
        self.tell_waiting([key])
        self.send(slots=work.Slots(granted=self.granted, leaving=self.leaving))

    def tell_waiting(self, keys):
        self.send(progress=work.Progress(waiting=[work.AttemptRef(instance_id=i, attempt=a) for i, a in keys]))

    def attempt(self, task, stop):
        print('run', task.job.task_id, flush=True)
        started, limit = int(time.time() * 1000), task.job.execution_timeout
        timer = later(limit / 1000, stop.end, instances.ATTEMPT_OUTCOME_EXCEPTION) if limit else None
        try:
            outcome, message = instances.ATTEMPT_OUTCOME_SUCCESS, run(task, stop, self.channel, lambda: self.needs_no_slot((task.instance_id, task.attempt)))
        except Exception as error:
            outcome, message = instances.ATTEMPT_OUTCOME_EXCEPTION, repr(error)
        if timer:
            timer.cancel()
        if stop.outcome == instances.ATTEMPT_OUTCOME_EXCEPTION:
            message = f'timed out after {limit} ms'
        outcome = stop.outcome or outcome
        with self.lock:
            key = task.instance_id, task.attempt
            self.results[key] = work.TaskResult(instance_id=key[0], attempt=key[1], incarnation=self.incarnation, outcome=outcome,
                                                message=message, started_at=started, ended_at=int(time.time() * 1000))
            del self.running[key]
            self.granted += key not in self.waiting
            self.waiting.discard(key)
        self.report()
        self.send(slots=work.Slots(granted=self.granted, leaving=self.leaving))

    def report(self):
        """Sends the results that are not on their way, each in a frame of its own."""
        with self.lock:
            for key in self.results.keys() - self.flying.values():
                self.sequence += 1
                self.flying[self.sequence] = key
                self.send(results=work.Results(sequence=self.sequence, results=[self.results[key]]))

    def send(self, **frame):
        self.frames.put(work.WorkRequest(**frame))


addresses, group = sys.argv[1:]
trackers = itertools.cycle(addresses.split(','))
worker, owner = Worker(group), ''
signal.signal(signal.SIGTERM, lambda *_: worker.leave())
while not worker.leaving or worker.running or worker.results:
    address = owner or next(trackers)  # One tracker owns the group. The others name it; when it is gone, they name the next one.
    with grpc.insecure_channel(address, [('grpc.keepalive_time_ms', 10_000), ('grpc.keepalive_timeout_ms', 5_000)]) as channel:
        try:
            owner = worker.session(channel)
        except grpc.RpcError as error:
            owner = dict(error.trailing_metadata() or ()).get('lts-owner', '')
            print('lost', address, error.code(), error.details(), file=sys.stderr)
            time.sleep(0.1 if owner else 1)
        worker.lost()
