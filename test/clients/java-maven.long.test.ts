import { cpSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { packageRoot } from '../../shared/package-root.js';
import { systemPart } from '../kit/system-parts.js';
import { blocksOf } from '../rules/blocks.js';
import { Server } from './conformance/server.js';
import { javaCommand, quickJvm } from './java-build.js';
import { Program } from './programs.js';

/** Puts a program into a repository, at the place where Maven Central has it. */
function addProgram(repository: string, group: string, name: string, program: string): void {
  const classifier = `linux-${process.arch === 'arm64' ? 'aarch_64' : 'x86_64'}`;
  mkdirSync(join(repository, group, name, 'debian'), { recursive: true });
  writeFileSync(join(repository, group, name, `debian/${name}-debian-${classifier}.exe`), readFileSync(program));
}

it.each([
  ['debian', ['-Ddebian']],
  [
    'central',
    ['-Dgrpc.transport=grpc-netty', ...['grpc', 'protobuf', 'gson'].map((name) => `-D${name}.version=debian`)],
  ],
])(
  "Maven builds the library from the packed package, by the profile %s with Debian's versions",
  async (profile, flags) => {
    const server = new Server();
    onTestFinished(() => server.close());
    const { folder } = server;
    const pack = ['pack', packageRoot, '--silent', '--offline', '--ignore-scripts', '--pack-destination', folder];
    const packed = (await new Program('npm', pack, { HOME: folder }).result()).trim().split('\n').at(-1) ?? '';
    await new Program('tar', ['-xf', join(folder, packed), '-C', folder]).result();
    const repository = join(folder, 'repository');
    cpSync(systemPart('maven_repo'), repository, { recursive: true });
    if (profile === 'central') {
      addProgram(repository, 'com/google/protobuf', 'protoc', systemPart('protoc'));
      addProgram(repository, 'io/grpc', 'protoc-gen-grpc-java', systemPart('grpc_java_plugin'));
    }
    const words = [
      '-B',
      '-o',
      `-Dmaven.repo.local=${repository}`,
      '-f',
      join(folder, 'package/clients/java'),
      ...flags,
    ];
    const output = await new Program(systemPart('maven'), [...words, 'install'], {
      MAVEN_OPTS: quickJvm.join(' '),
    }).result();

    await server.start();
    const source = join(folder, 'FirstWorker.java');
    const example = blocksOf('docs/guides/java.md').find(({ file }) => file === 'FirstWorker.java')?.text ?? '';
    writeFileSync(source, example.replace('127.0.0.1:7400', server.addresses.grpc));
    const [java, ...options] = javaCommand(/Installing .* to (.*\.jar)/.exec(output)?.[1] ?? '');
    await new Program(java, [...options, source]).says('runs [charge]');
    const job = { task_id: 't', node_group: 'shop', type: 'charge', payload: '{"cents":5}' };
    expect((await server.client.run(job)).message).toBe('charged 5');
  },
);
