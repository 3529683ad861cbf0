// Reads an error with the status helper of each language. Go and Java use the packages that proto/buf.gen.yaml generates.
import { execFile } from 'node:child_process';
import { mkdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { delimiter, dirname, join } from 'node:path';
import { promisify } from 'node:util';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { packageRoot } from '../../../shared/package-root.ts';
import { systemPart } from '../../kit/system-parts.ts';
import { Server } from '../../harness/libraries/conformance/server.ts';
import { classPath, javaCommand } from './java-build.ts';
import { filesIn, quickJvm } from '../../harness/libraries/jars.ts';
import { Program } from '../../harness/libraries/programs.ts';

const run = promisify(execFile);
const server = new Server();
const folder = join(server.folder, 'src/shop');
const proto = join(packageRoot, 'proto');

beforeAll(async () => {
  await server.start();
  mkdirSync(folder, { recursive: true });
  symlinkSync(systemPart('grpc_java_plugin'), join(folder, 'protoc-gen-grpc-java'));
  const PATH = [folder, systemPart('grpc_go_plugins'), dirname(systemPart('protoc')), process.env['PATH']].join(
    delimiter,
  );
  const args = ['generate', proto, '--template', join(proto, 'buf.gen.yaml')];
  await run(join(packageRoot, 'node_modules/.bin/buf'), args, { cwd: folder, env: { ...process.env, PATH } });
});
afterAll(() => server.close());

// Each program submits a cron expression that gives a long message outside ASCII.
const inPython = `import grpc, sys
from google.rpc.error_details_pb2 import BadRequest, ErrorInfo
from grpc_status import rpc_status
from lts.v1.job_service_pb2 import SubmitJobRequest
from lts.v1.job_service_pb2_grpc import JobServiceStub
job = dict(task_id='t', node_group='g', cron_expression=chr(0x65e5) * 120 + ' * * * *')
try: JobServiceStub(grpc.insecure_channel(sys.argv[1])).SubmitJob(SubmitJobRequest(job=job))
except grpc.RpcError as error:
  details, info, bad = rpc_status.from_call(error).details, ErrorInfo(), BadRequest()
  assert details[0].Unpack(info) and details[1].Unpack(bad)
  print(info.reason, bad.field_violations[0].field)`;

// Debian's jar is older than ErrorInfo, whose first field is read as that of a StringValue.
const inJava = `import lts.v1.*;
public class Read {
  public static void main(String[] args) throws Exception {
    var channel = io.grpc.ManagedChannelBuilder.forTarget(args[0]).usePlaintext().build();
    var job = Job.newBuilder().setTaskId("t").setNodeGroup("g").setCronExpression("\\u65e5".repeat(120) + " * * * *");
    try {
      JobServiceGrpc.newBlockingStub(channel).submitJob(SubmitJobRequest.newBuilder().setJob(job).build());
    } catch (io.grpc.StatusRuntimeException error) {
      var status = io.grpc.protobuf.StatusProto.fromThrowable(error);
      var reason = com.google.protobuf.StringValue.parseFrom(status.getDetails(0).getValue()).getValue();
      var bad = status.getDetails(1).unpack(com.google.rpc.BadRequest.class);
      System.out.println(reason + " " + bad.getFieldViolations(0).getField());
    }
  }
}`;

const inGo = `package main
import ("context"; "os"; "strings"; "google.golang.org/grpc"; "google.golang.org/grpc/status"
  "google.golang.org/genproto/googleapis/rpc/errdetails"; "shop/gen/go/lts/v1")
func main() {
  channel, _ := grpc.Dial(os.Args[1], grpc.WithInsecure(), grpc.WithBlock())
  job := &ltsv1.Job{TaskId: "t", NodeGroup: "g", CronExpression: strings.Repeat("日", 120) + " * * * *"}
  _, err := ltsv1.NewJobServiceClient(channel).SubmitJob(context.Background(), &ltsv1.SubmitJobRequest{Job: job})
  details := status.Convert(err).Details()
  println(details[0].(*errdetails.ErrorInfo).Reason, details[1].(*errdetails.BadRequest).FieldViolations[0].Field)
}`;

const readers: Record<string, (address: string) => Promise<Program>> = {
  python: async (address) => {
    const target = join(server.folder, 'python');
    await run(systemPart('python'), [
      '-m',
      'pip',
      'install',
      '--quiet',
      '--no-compile',
      '--target',
      target,
      'grpcio-status',
    ]);
    const flags = [
      `--plugin=protoc-gen-grpc=${systemPart('grpc_plugin')}`,
      `--python_out=${target}`,
      `--grpc_out=${target}`,
    ];
    await run(systemPart('protoc'), [`-I${proto}`, ...flags, ...filesIn(proto, '.proto')]);
    return new Program(systemPart('python'), ['-S', '-c', inPython, address], { PYTHONPATH: target });
  },
  java: async (address) => {
    writeFileSync(join(folder, 'Read.java'), inJava);
    const classes = [folder, join(systemPart('common_protos'), 'proto-google-common-protos.jar')].join(delimiter);
    const flags = [
      ...quickJvm.map((flag) => `-J${flag}`),
      '-encoding',
      'UTF-8',
      '-proc:none',
      '-cp',
      classPath(classes),
    ];
    await run(systemPart('javac'), [...flags, '-d', folder, ...filesIn(folder, '.java')]);
    const [java, ...options] = javaCommand(classes);
    return new Program(java, [...options, 'Read', address]);
  },
  go: async (address) => {
    writeFileSync(join(folder, 'read.go'), inGo);
    const GOPATH = [server.folder, systemPart('grpc_go')].join(delimiter);
    const env = { GOPATH, GO111MODULE: 'off', GOCACHE: join(server.folder, 'cache'), CGO_ENABLED: '0' };
    return new Program(systemPart('go'), ['run', join(folder, 'read.go'), address], env);
  },
};

it.each(Object.entries(readers))('the status helper of %s reads the reason and the field', async (_, read) => {
  expect(await (await read(server.addresses.grpc)).result()).toContain('INVALID_ARGUMENT job.cron_expression');
});
