// The scripts that publish the Go module and the jars, with a local repository in the place of GitHub.
import { cpSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { expect, it } from 'vitest';
import { packageRoot } from '../../../../shared/package-root.ts';
import { version } from '../../../../shared/version.ts';
import { buildTimeoutMs, maven } from '../../../harness/libraries/jars.ts';
import { systemPart } from '../../../kit/system-parts.ts';
import { runTool } from './run-tool.ts';
import { testFolder } from './test-folder.ts';

interface Repository {
  /** The bare repository. */
  origin: string;
  checkout: string;
  git: (...words: string[]) => Promise<string>;
  publish: (script: string, ...words: string[]) => Promise<string>;
}

/** Makes a repository with the libraries of this checkout. */
async function makeRepository(): Promise<Repository> {
  const [origin, checkout] = [testFolder(), testFolder()];
  for (const path of ['package.json', '.gitignore', 'clients/go', 'clients/java', 'proto'])
    cpSync(join(packageRoot, path), join(checkout, path), { recursive: true });
  const git = (...words: string[]): Promise<string> =>
    runTool('git', ['-c', 'user.name=Test', '-c', 'user.email=test@example.invalid', ...words], { cwd: checkout });
  await git('init', '--bare', origin);
  await git('init');
  await git('add', '.');
  await git('commit', '-m', 'Release');
  await git('remote', 'add', 'origin', origin);
  const env = { ...process.env, PATH: `${dirname(systemPart('maven'))}:${process.env['PATH']}` };
  const publish = (script: string, ...words: string[]): Promise<string> =>
    runTool(process.execPath, [join(packageRoot, 'deploy/release', script), ...words], { cwd: checkout, env });
  return { origin, checkout, git, publish };
}

it(
  'go gets the module at the address of the repository',
  async () => {
    const { origin, git, publish } = await makeRepository();
    // The suffix tells Go that this is a git repository, so it asks no server.
    const address = 'example.invalid/team/scheduler.git';
    await publish('publish-go.mjs', address);
    await publish('publish-go.mjs', address);
    expect(await git('status', '--porcelain')).toBe('');

    const [application, module] = [testFolder(), `${address}/clients/go`];
    const env = {
      ...process.env,
      GOPRIVATE: 'example.invalid',
      GOFLAGS: '-modcacherw',
      // Go remembers the content of a version.
      GOMODCACHE: testFolder(),
      GIT_ALLOW_PROTOCOL: 'https:file',
      GIT_CONFIG_COUNT: '2',
      GIT_CONFIG_KEY_0: `url.${pathToFileURL(origin).href}.insteadOf`,
      GIT_CONFIG_VALUE_0: 'https://example.invalid/team/scheduler',
      GIT_CONFIG_KEY_1: `url.${pathToFileURL(origin).href}.insteadOf`,
      GIT_CONFIG_VALUE_1: `https://${address}`,
    };
    const go = (...words: string[]): Promise<string> => runTool(systemPart('go'), words, { cwd: application, env });
    writeFileSync(
      join(application, 'main.go'),
      `package main
import ("fmt"; "${module}"; "${module}/ltstest")
var _, _ = lts.Client{}, ltstest.Start
func main() { fmt.Print(lts.Version) }`,
    );
    await go('mod', 'init', 'shop');
    await go('get', `${module}@v${version}`);
    await go('mod', 'tidy');
    expect(await go('run', '.')).toBe(version);
  },
  buildTimeoutMs,
);

it(
  'maven gets the jars from the branch, which keeps earlier versions',
  async () => {
    const { origin, checkout, git, publish } = await makeRepository();
    await publish('publish-maven.mjs');
    expect(await publish('publish-maven.mjs')).toContain('published already');
    // No local repository of Maven has this version.
    const next = `0.0.${Date.now()}`;
    for (const name of (await git('ls-files', 'package.json', '*pom.xml')).trim().split('\n'))
      writeFileSync(join(checkout, name), readFileSync(join(checkout, name), 'utf8').replaceAll(version, next));
    await git('commit', '-am', 'Next release');
    await publish('publish-maven.mjs');

    const [branch, application] = [testFolder(), testFolder()];
    await git('clone', '--branch', 'maven', origin, branch);
    const starter = 'light-task-scheduler-spring-boot-starter';
    const listed = readFileSync(join(branch, 'light-task-scheduler', starter, 'maven-metadata.xml'), 'utf8');
    for (const each of [version, next]) expect(listed).toContain(`<version>${each}</version>`);
    expect(readdirSync(join(branch, 'light-task-scheduler', starter, version))).toContain(
      `${starter}-${version}-sources.jar`,
    );
    writeFileSync(
      join(application, 'pom.xml'),
      `<project><modelVersion>4.0.0</modelVersion><groupId>shop</groupId><artifactId>shop</artifactId><version>1</version>
      <repositories><repository><id>lts</id><url>${pathToFileURL(branch).href}</url></repository></repositories>
      <dependencies><dependency>
        <groupId>light-task-scheduler</groupId><artifactId>${starter}</artifactId><version>${next}</version>
      </dependency></dependencies>
    </project>`,
    );
    await maven(application, 'org.apache.maven.plugins:maven-dependency-plugin:3.11.0:copy-dependencies');
    expect(readdirSync(join(application, 'target/dependency'))).toEqual(
      expect.arrayContaining([`${starter}-${next}.jar`, `light-task-scheduler-${next}.jar`]),
    );
  },
  buildTimeoutMs,
);
