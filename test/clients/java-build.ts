import { execFile } from 'node:child_process';
import { copyFileSync, existsSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { basename, delimiter, dirname, join } from 'node:path';
import { promisify } from 'node:util';
import { packageRoot } from '../../shared/package-root.js';
import { grpcJars, systemPart } from '../kit/system-parts.js';

const run = promisify(execFile);
/** Options with which a JVM of short life takes less processor time. */
export const quickJvm = ['-XX:TieredStopAtLevel=1', '-XX:+UseSerialGC', '-Xshare:auto'];
export const pom = readFileSync(join(packageRoot, 'clients/java/pom.xml'), 'utf8');

export function filesIn(folder: string, ending: string): string[] {
  const names = readdirSync(folder, { recursive: true, encoding: 'utf8' });
  return names.filter((name) => name.endsWith(ending)).map((name) => join(folder, name));
}

/** Guava brings the annotations, without which the compiler warns of its classes. */
export function classPath(...own: string[]): string {
  const jars = [...grpcJars, 'error_prone_annotations.jar'].map((name) => join(systemPart('grpc_java'), name));
  return [...own, ...jars].join(delimiter);
}

/** Returns the command line of a JVM with gRPC and these classes. */
export function javaCommand(classes: string): [string, ...string[]] {
  const path = classPath(classes, join(systemPart('grpc_java'), 'netty-tcnative.jar'));
  return [join(dirname(systemPart('javac')), 'java'), ...quickJvm, `-Djava.library.path=${classes}`, '-cp', path];
}

/** Debian's Netty has HTTP/2 over TLS only with OpenSSL, whose binding it looks for under another name. */
export function addTls(classes: string): void {
  const places = readdirSync('/usr/lib').map((name) => join('/usr/lib', name, 'jni/libnetty-tcnative.so'));
  const binding = places.find((path) => existsSync(path));
  if (binding === undefined) throw new Error('TLS for Netty is missing: sudo apt-get install libnetty-tcnative-java');
  copyFileSync(binding, join(classes, 'libnetty_tcnative.so'));
}

/** Generates the stubs into a folder, with these options, and compiles all its sources. A warning is an error. */
export async function compileWithStubs(folder: string, options: string): Promise<void> {
  mkdirSync(join(folder, 'lts/v1'), { recursive: true });
  for (const file of filesIn(join(packageRoot, 'proto/lts'), '.proto'))
    writeFileSync(join(folder, 'lts/v1', basename(file)), readFileSync(file, 'utf8') + options);
  const plugin = `--plugin=protoc-gen-grpc=${systemPart('grpc_java_plugin')}`;
  const places = [`-I${folder}`, `--java_out=${folder}`, `--grpc_out=${folder}`];
  await run(systemPart('protoc'), [plugin, ...places, ...filesIn(folder, '.proto')]);
  writeFileSync(
    join(folder, 'sources'),
    filesIn(folder, '.java')
      .map((file) => `"${file}"`)
      .join('\n'),
  );
  const flags = [...quickJvm.map((flag) => `-J${flag}`), '-Xlint:all', '-Werror', '--release', '17', '-proc:none'];
  await run(systemPart('javac'), [...flags, '-cp', classPath(), '-d', '.', '@sources'], { cwd: folder });
}
