"""
Extends clients/grpc/stream_worker.py by parts, masters and the search for the owner.
Usage: python3 worker.py HOST:PORT[,HOST:PORT...] NODE_GROUP with the addresses of the JobTrackers.
"""
import asyncio, itertools, pathlib, signal, sys, typing

import grpc
import parts
from lts.v1 import worker_service_pb2 as pb

sys.path.append(str(pathlib.Path(__file__).resolve().parents[3] / 'clients/grpc'))
from stream_worker import Worker


class FullWorker(Worker):
    def __init__(self, group: str) -> None:
        super().__init__(group)
        self.hello.types.extend(['default', 'square', 'sum'])
        self.master, self.owner = None, ''
        self.waiting = set()  # Attempts that only wait for their parts. They need no slot.

    async def run(self, task: pb.Task) -> str:
        if task.job.type == 'square':
            return str(int(task.job.payload) ** 2)
        if task.job.type != 'sum':
            return await super().run(task)
        # Maps each number to a part, and reduces the parts to the sum of their squares.
        key, numbers = (task.instance_id, task.attempt), task.job.payload.decode().split(',')
        async with grpc.aio.insecure_channel(self.address) as channel:
            await parts.add(channel, task, [(f'part-{number}', 'square', number.encode()) for number in numbers])
            self.waiting.add(key)
            self.report_waiting({key})
            try:
                return str(sum(int(part.message) for part in await parts.results(channel, task)))
            finally:
                self.waiting.remove(key)

    async def serve(self, addresses: str) -> None:
        asyncio.get_running_loop().add_signal_handler(signal.SIGTERM, self.leaving.set)
        trackers = itertools.cycle(addresses.split(','))
        while self.held or not self.leaving.is_set():
            # One tracker owns the group. The others name it; when it is gone, they name the next one.
            self.address, self.owner = self.owner or next(trackers), ''
            await self.session(self.address)
            self.owner = dict(list(await self.call.trailing_metadata() or ())).get('lts-owner', self.owner)
            await asyncio.sleep(0.1 if self.owner else 1)

    async def requests(self, outbox: asyncio.Queue) -> typing.AsyncIterator[pb.WorkRequest]:
        async for frame in super().requests(outbox):
            if frame.HasField('slots'):
                frame.slots.granted += len(self.waiting)
            yield frame

    def receive(self, frame: pb.WorkResponse) -> None:
        super().receive(frame)
        if frame.HasField('owns'):
            self.report_waiting(self.waiting)
        elif frame.HasField('master') and frame.master != self.master:
            # The frame is repeated. Without it, this worker is no master after frame.master.lease milliseconds.
            self.master = frame.master
            print('master', 'self' if self.master.self else self.master.node_id, self.master.token, flush=True)
        elif frame.HasField('drain'):  # Running attempts go on, and are reported to the next owner.
            self.owner = frame.drain.owner
            self.outbox.put_nowait(None)

    def report_waiting(self, keys: set) -> None:
        waiting = [pb.AttemptRef(instance_id=i, attempt=a) for i, a in keys]
        self.outbox.put_nowait({'progress': pb.Progress(waiting=waiting)})
        self.report()


asyncio.run(FullWorker(sys.argv[2]).serve(sys.argv[1]))
