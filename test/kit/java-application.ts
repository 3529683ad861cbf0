import { execFile } from 'node:child_process';
import { mkdirSync, writeFileSync } from 'node:fs';
import { basename, delimiter, join } from 'node:path';
import { promisify } from 'node:util';
import { packageRoot } from '../../shared/package-root.ts';
import { filesIn, javaProgram, maven, quickJvm } from '../harness/libraries/jars.ts';
import { systemPart } from './system-parts.ts';

/**
 * Compiles a Java file into a folder, against libraries that Maven downloads. Returns its command line.
 *
 * @param source path from the root of the repository
 * @param libraries each as `group:artifact:version`
 */
export async function javaApplication(
  folder: string,
  source: string,
  libraries: readonly string[],
): Promise<[string, ...string[]]> {
  const dependencies = libraries.map((library) => `<dependency>${coordinatesOf(library)}</dependency>`).join('');
  const project = `${coordinatesOf('test:application:1')}<dependencies>${dependencies}</dependencies>`;
  mkdirSync(folder, { recursive: true });
  writeFileSync(join(folder, 'pom.xml'), `<project><modelVersion>4.0.0</modelVersion>${project}</project>`);
  await maven(folder, 'org.apache.maven.plugins:maven-dependency-plugin:3.11.0:copy-dependencies');
  const classPath = ['-cp', [folder, ...filesIn(folder, '.jar')].join(delimiter)];
  const flags = [...quickJvm.map((flag) => `-J${flag}`), '-proc:none', '-encoding', 'UTF-8'];
  await promisify(execFile)(systemPart('javac'), [...flags, ...classPath, '-d', folder, join(packageRoot, source)]);
  return [javaProgram(), ...quickJvm, '-Dfile.encoding=UTF-8', ...classPath, basename(source, '.java')];
}

function coordinatesOf(library: string): string {
  const [group, artifact, version] = library.split(':');
  return `<groupId>${group}</groupId><artifactId>${artifact}</artifactId><version>${version}</version>`;
}
