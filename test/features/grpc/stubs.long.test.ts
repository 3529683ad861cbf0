// Compiles the stubs of the unchanged .proto files, and takes a task with each.
import { mkdirSync, writeFileSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { packageRoot } from '../../../shared/package-root.ts';
import { systemPart } from '../../kit/system-parts.ts';
import { Server } from '../../harness/libraries/conformance/server.ts';
import { compileWithStubs, javaCommand } from './java-build.ts';
import { filesIn } from '../../harness/libraries/jars.ts';
import { Program } from '../../harness/libraries/programs.ts';

const server = new Server();
beforeAll(() => server.start());
afterAll(() => server.close());

const inPython = `import grpc, importlib, pkgutil, sys, lts.v1
from lts.v1 import task_service_pb2 as messages, task_service_pb2_grpc as services
for module in pkgutil.iter_modules(lts.v1.__path__): importlib.import_module('lts.v1.' + module.name)
stub = services.TaskServiceStub(grpc.insecure_channel(sys.argv[1]))
request = messages.ExchangeTasksRequest(node_group='python', node_id='n', poll={'types': ['t']})
while not (tasks := stub.ExchangeTasks(request, wait_for_ready=True).tasks): pass
print(tasks[0].instance_id)`;

// Programs of users have the names of these outer classes, so the options of the files must stay.
const inJava = `import lts.v1.*;
public class Take {
  public static void main(String[] args) {
    var channel = io.grpc.ManagedChannelBuilder.forTarget(args[0]).usePlaintext().build();
    var request = TaskServiceOuterClass.ExchangeTasksRequest.newBuilder().setNodeGroup("java").setNodeId("n");
    request.getPollBuilder().addTypes("t");
    java.util.List<WorkerServiceOuterClass.Task> tasks;
    do tasks = TaskServiceGrpc.newBlockingStub(channel).exchangeTasks(request.build()).getTasksList();
    while (tasks.isEmpty());
    System.out.println(tasks.get(0).getInstanceId());
  }
}`;

const inGo = `package main
import ("context"; "os"; "google.golang.org/grpc"; lts "lts/v1")
func main() {
  channel, err := grpc.Dial(os.Args[1], grpc.WithInsecure(), grpc.WithBlock())
  request := &lts.ExchangeTasksRequest{NodeGroup: "go", NodeId: "n", Poll: &lts.TakeTasksRequest{Types: []string{"t"}}}
  var reply *lts.ExchangeTasksResponse
  for err == nil && len(reply.GetTasks()) == 0 {
    reply, err = lts.NewTaskServiceClient(channel).ExchangeTasks(context.Background(), request)
  }
  if err != nil { panic(err) }
  println(reply.Tasks[0].InstanceId)
}`;

function protoc(...flags: string[]): Promise<string> {
  const root = join(packageRoot, 'proto');
  return new Program(systemPart('protoc'), [`-I${root}`, ...flags, ...filesIn(join(root, 'lts'), '.proto')]).result();
}

const takers: Record<string, (folder: string, address: string) => Promise<Program>> = {
  python: async (folder, address) => {
    await protoc(
      `--plugin=protoc-gen-grpc=${systemPart('grpc_plugin')}`,
      `--python_out=${folder}`,
      `--grpc_out=${folder}`,
    );
    return new Program(systemPart('python'), ['-c', inPython, address], { PYTHONPATH: folder });
  },
  java: async (folder, address) => {
    writeFileSync(join(folder, 'Take.java'), inJava);
    await compileWithStubs(folder);
    const [java, ...flags] = javaCommand(folder);
    return new Program(java, [...flags, 'Take', address]);
  },
  go: async (folder, address) => {
    for (const name of ['go', 'go-grpc'])
      await protoc(`--plugin=${join(systemPart('grpc_go_plugins'), `protoc-gen-${name}`)}`, `--${name}_out=${folder}`);
    writeFileSync(join(folder, 'take.go'), inGo);
    const GOPATH = [join(folder, '..'), systemPart('grpc_go')].join(delimiter);
    const env = { GOPATH, GO111MODULE: 'off', GOCACHE: join(folder, 'cache'), CGO_ENABLED: '0' };
    return new Program(systemPart('go'), ['run', join(folder, 'take.go'), address], env);
  },
};

it.each(Object.entries(takers))('the stubs for %s compile and take a task', async (language, take) => {
  const folder = join(server.folder, language, 'src');
  mkdirSync(folder, { recursive: true });
  const { instance_id: id } = await server.client.submit({ task_id: 't', node_group: language, type: 't' });
  expect(await (await take(folder, server.addresses.grpc)).result()).toContain(id);
});
