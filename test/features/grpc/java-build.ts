// Plain stubs on Debian's gRPC. Programs that use the Java library are built by libraries/jars.ts.
import { execFile } from 'node:child_process';
import { cpSync, writeFileSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import { promisify } from 'node:util';
import { packageRoot } from '../../../shared/package-root.ts';
import { grpcJars, systemPart } from '../../kit/system-parts.ts';
import { filesIn, javaProgram, quickJvm } from '../../harness/libraries/jars.ts';

const run = promisify(execFile);

/** Guava brings the annotations, without which the compiler warns of its classes. */
export function classPath(...own: string[]): string {
  const jars = [...grpcJars, 'error_prone_annotations.jar'].map((name) => join(systemPart('grpc_java'), name));
  return [...own, ...jars].join(delimiter);
}

/** Returns the command line of a JVM with gRPC and these classes. */
export function javaCommand(classes: string): [string, ...string[]] {
  return [javaProgram(), ...quickJvm, '-cp', classPath(classes)];
}

/** Generates the stubs into a folder, and compiles all its sources. A warning is an error. */
export async function compileWithStubs(folder: string): Promise<void> {
  cpSync(join(packageRoot, 'proto/lts'), join(folder, 'lts'), { recursive: true });
  const plugin = `--plugin=protoc-gen-grpc=${systemPart('grpc_java_plugin')}`;
  const places = [`-I${folder}`, `--java_out=${folder}`, `--grpc_out=${folder}`];
  await run(systemPart('protoc'), [plugin, ...places, ...filesIn(folder, '.proto')]);
  writeFileSync(
    join(folder, 'sources'),
    filesIn(folder, '.java')
      .map((file) => `"${file}"`)
      .join('\n'),
  );
  // Debian's protoc writes each oneof as a field of the type Object, of which the check `serial` warns.
  const checks = '-Xlint:all,-serial';
  const flags = [...quickJvm.map((flag) => `-J${flag}`), checks, '-Werror', '--release', '25', '-proc:none'];
  await run(systemPart('javac'), [...flags, '-cp', classPath(), '-d', '.', '@sources'], { cwd: folder });
}
