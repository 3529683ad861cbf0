"""A worker on the bidirectional stream. Usage: python3 stream_worker.py GATEWAY_HOST:PORT GROUP"""
import asyncio, signal, sys, time, typing, uuid, grpc
from lts.v1 import instance_pb2 as runs, worker_service_pb2 as pb, worker_service_pb2_grpc as rpc
TRY_AGAIN = (pb.REFUSAL_REASON_LOADING, pb.REFUSAL_REASON_NOT_OWNER)

class Worker:
    def __init__(self, group: str) -> None:
        self.hello = pb.Hello(node_id=f'python-{uuid.uuid4().hex[:8]}', incarnation=str(uuid.uuid4()),
                              node_group=group, types=['echo', 'wait'], work_threads=4, shards_only=True)
        self.held, self.running = {}, {}  # By (instance id, attempt): results until their ack, and running code.
        self.epochs, self.welcome, self.grace_timer = {}, pb.Welcome(ping_interval=5000), None
        self.leaving = asyncio.Event()  # After SIGTERM, the worker finishes its attempts and exits.

    async def run(self, task: pb.Task) -> str:  # Your code. A cancel or a timeout ends it at an await.
        print('run', task.job.task_id, flush=True)
        await asyncio.sleep(float(task.job.payload or 60) if task.job.type == 'wait' else 0)
        return f'{task.job.task_id} got {task.job.payload.decode()}'

    async def serve(self, address: str) -> None:
        asyncio.get_running_loop().add_signal_handler(signal.SIGTERM, self.leaving.set)
        while self.held or not self.leaving.is_set():
            await self.session(address)
            await asyncio.sleep(1)

    async def session(self, address: str) -> None:
        self.outbox, self.owns, self.unacked, self.sequence, self.received = asyncio.Queue(), None, set(), 0, 0
        async with grpc.aio.insecure_channel(address) as channel:
            self.call = rpc.WorkerServiceStub(channel).Work(self.requests(self.outbox))
            try:  # Three ping intervals without a frame mean that the connection is dead.
                while frame := await asyncio.wait_for(self.call.read(), 3 * self.welcome.ping_interval / 1000):
                    self.receive(frame)
            except (grpc.RpcError, asyncio.TimeoutError, ConnectionError) as error:
                print('lost', repr(error), file=sys.stderr)
        self.outbox.put_nowait(None)
        if self.owns:  # After the grace time, other workers get these attempts.
            self.grace_timer = asyncio.get_running_loop().call_later(self.welcome.grace / 1000, self.stop, {*self.held})

    async def requests(self, outbox: asyncio.Queue) -> typing.AsyncIterator[pb.WorkRequest]:
        yield pb.WorkRequest(hello=self.hello)
        while frame := await outbox.get():
            yield pb.WorkRequest(**frame)

    def receive(self, frame: pb.WorkResponse) -> None:
        if frame.HasField('welcome'):
            self.welcome = frame.welcome
        elif frame.HasField('ping'):
            self.outbox.put_nowait({'pong': pb.Pong(nonce=frame.ping.nonce)})
        elif frame.HasField('owns'):  # The tracker asks which attempts this worker has.
            for owned in frame.owns.partitions:
                if owned.epoch < self.epochs.get((frame.owns.store_id, owned.partition), 0):
                    raise ConnectionError('this tracker is a former owner')
                self.epochs[frame.owns.store_id, owned.partition] = owned.epoch
            self.owns = frame.owns
            if self.grace_timer:
                self.grace_timer.cancel()
            held = [pb.HeldAttempt(instance_id=i, attempt=a, finished=(i, a) not in self.running) for i, a in self.held]
            self.outbox.put_nowait({'inventory': pb.Inventory(held=held, end=True, question=frame.owns.question)})
        elif frame.HasField('results_ack'):
            sent, self.unacked = self.unacked, set()
            if any(refusal.reason in TRY_AGAIN for refusal in frame.results_ack.refusals):
                return  # The next frame, at the latest a ping, sends the results again.
            self.held = {key: result for key, result in self.held.items() if key not in sent}
        if self.leaving.is_set() and not self.held:
            return self.outbox.put_nowait({'goodbye': pb.Goodbye()})
        for task in frame.tasks.tasks:
            self.start((task.instance_id, task.attempt), task)
        self.stop({(each.instance_id, each.attempt) for each in frame.cancels.attempts}, runs.ATTEMPT_OUTCOME_CANCELLED)
        self.report()

    def start(self, key: tuple, task: pb.Task) -> None:
        self.received += 1
        if key not in self.held:  # A part that succeeded in an earlier run has a known result, and must not run again.
            work = asyncio.sleep(0, task.job.known_result) if task.job.HasField('known_result') else self.run(task)
            self.held[key] = pb.TaskResult(instance_id=key[0], attempt=key[1], started_at=int(time.time() * 1000))
            self.running[key] = asyncio.create_task(asyncio.wait_for(work, task.job.execution_timeout / 1000 or None))
            self.running[key].add_done_callback(lambda _: self.finish(self.running.pop(key), self.held[key]))

    def stop(self, keys: set, outcome: int = runs.ATTEMPT_OUTCOME_INTERRUPTED) -> None:
        for key in keys & self.running.keys():
            if not self.held[key].outcome and self.running[key].cancel():  # A second cancel would stop its clean-up.
                self.held[key].outcome = outcome

    def finish(self, work: asyncio.Task, result: pb.TaskResult) -> None:
        if not work.cancelled():
            result.outcome = runs.ATTEMPT_OUTCOME_EXCEPTION if work.exception() else runs.ATTEMPT_OUTCOME_SUCCESS
            result.result = (repr(work.exception()) if work.exception() else str(work.result()))[:1_048_577]
        result.ended_at = int(time.time() * 1000)
        self.report()

    def report(self) -> None:  # Sends results, one at a time, and the total of tasks that this stream may bring.
        if self.owns and not self.unacked and (ended := self.held.keys() - self.running.keys()):
            self.unacked, self.sequence = {key := min(ended)}, self.sequence + 1
            self.outbox.put_nowait({'results': pb.Results(sequence=self.sequence, results=[self.held[key]])})
        if self.owns:
            free = self.hello.work_threads - len(self.running)
            self.outbox.put_nowait({'slots': pb.Slots(granted=self.received + free, leaving=self.leaving.is_set())})

if __name__ == '__main__':
    asyncio.run(Worker(sys.argv[2]).serve(sys.argv[1]))
