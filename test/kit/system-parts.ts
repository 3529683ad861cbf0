// The programs and abilities of the system that tests use, for the installer, the test kit and vitest's configuration.
// The configuration loads this file from the source before anything is built, so it imports only Node.js.
import { spawnSync } from 'node:child_process';
import { existsSync, mkdtempSync, readdirSync, rmdirSync } from 'node:fs';
import { homedir, tmpdir } from 'node:os';
import { delimiter, join } from 'node:path';

export type PackageManager = 'apt-get' | 'dnf' | 'brew';

/** A program or an ability of the system. */
export interface SystemPart {
  title: string;
  /** Returns the path of the part if this folder has it. */
  findIn(folder: string): string | undefined;
  /** Usual folders of Debian, Fedora and Homebrew, besides PATH and the folders of programs. `*` is any entry. */
  folders?: string[];
  packages: Partial<Record<PackageManager, string>>;
  /** Its package of conda-forge, which is installed if micromamba is on the PATH. */
  condaPackage?: string;
  /** The way to get it where no package has it. */
  otherwise?: string;
  /** System service that its Debian package starts. */
  service?: string;
  /** Whether only `npm run test:long` needs and installs it. */
  longOnly?: boolean;
  /** Whether only the part `deploy` of the long tests needs it. Nothing installs it. */
  deployOnly?: boolean;
}

/** The environment for the packages of conda-forge. */
export const condaPrefix: string = join(homedir(), '.cache/lts-test-parts');

/** The Python that the library requires. A test compares it with `.python-version`. */
export const pythonVersion = '3.15';
/** The environment of the part `python`. */
export const pythonPrefix: string = join(homedir(), `.cache/lts-test-python-${pythonVersion}`);
/** The packages of PyPI in that environment. application.long.test.ts runs Django with psycopg 3 instead. */
export const pythonPackages: readonly string[] = [
  'aiosqlite',
  'celery',
  'django',
  'flake8',
  // SQLAlchemy's asyncio needs it.
  'greenlet',
  'grpcio',
  'mypy',
  // Celery's transport for Redis imports it.
  'packaging',
  'pip',
  'protobuf',
  'psycopg2-binary',
  'redis',
  'sqlalchemy',
];
const versionCheck = `import sys; assert sys.version_info >= (${pythonVersion.replace('.', ', ')})`;
const packagesCheck = `import importlib.metadata as m; [m.distribution(each) for each in ${JSON.stringify(pythonPackages)}]`;

const brewPrefixes = ['/opt/homebrew', '/usr/local', '/home/linuxbrew/.linuxbrew'];
const inBrew = (path: string): string[] => brewPrefixes.map((prefix) => join(prefix, path));
const programFolders = ['/usr/bin', '/usr/sbin', ...inBrew('bin'), ...inBrew('sbin')];
const linuxOnly = 'run the tests on Linux';
const debianOnly = `${linuxOnly} with Debian's packages`;

/** Jars in the folder of the part `grpc_java`. */
export const grpcJars: readonly string[] = [
  ...['api', 'context', 'core', 'netty', 'protobuf', 'protobuf-lite', 'stub'].map((name) => `grpc-${name}`),
  ...[
    'buffer',
    'codec',
    'codec-http',
    'codec-http2',
    'common',
    'handler',
    'handler-proxy',
    'resolver',
    'transport',
  ].map((name) => `netty-${name}`),
  'geronimo-annotation-1.3-spec',
  'gson',
  'guava',
  'jctools-core',
  'jsr305',
  'perfmark-api',
  'protobuf',
].map((name) => `${name}.jar`);

const entriesOf = (folder: string): string[] => {
  try {
    return readdirSync(folder);
  } catch {
    return [];
  }
};

const succeeds = (command: string, ...args: string[]): boolean =>
  spawnSync(command, args, { stdio: 'ignore', timeout: 60_000 }).status === 0;

/** Finds the first of these files. */
const file =
  (...names: string[]): SystemPart['findIn'] =>
  (folder) =>
    names.map((name) => join(folder, name)).find((path) => existsSync(path));

/** Finds a folder that has all of these entries. */
const folderWith =
  (...names: string[]): SystemPart['findIn'] =>
  (folder) =>
    names.every((name) => file(name)(folder)) ? folder : undefined;

/** Finds a program that succeeds with these arguments. */
const working =
  (name: string, ...args: string[]): SystemPart['findIn'] =>
  (folder) =>
    [join(folder, name)].find((path) => existsSync(path) && succeeds(path, ...args));

const everywhere = (name: string): SystemPart['packages'] => ({ 'apt-get': name, dnf: name, brew: name });

const deployTool = (program: string, condaPackage = program): SystemPart => ({
  title: program,
  findIn: file(program),
  packages: {},
  otherwise: `put it on the PATH; conda-forge has it as ${condaPackage}`,
  deployOnly: true,
});

function findMount(folder: string): string | undefined {
  const [mount, umount] = [file('mount')(folder), join(folder, 'umount')];
  if (mount === undefined || process.getuid?.() !== 0) return undefined;
  const place = mkdtempSync(join(tmpdir(), 'lts-mount-'));
  const works = succeeds(mount, '-t', 'tmpfs', 'tmpfs', place) && succeeds(umount, place);
  rmdirSync(place);
  return works ? mount : undefined;
}

/** Finds the jar of Debian, which names its libraries, or returns all jars of a release as an entry of a class path. */
function findZooKeeper(folder: string): string | undefined {
  const hasJars = (place: string): boolean => entriesOf(place).some((name) => /^zookeeper-[\d.]+\.jar$/.test(name));
  const release = [folder, join(folder, 'lib')].find(hasJars);
  return file('zookeeper.jar')(folder) ?? (release === undefined ? undefined : join(release, '*'));
}

export const systemParts = {
  java: {
    title: 'a Java runtime',
    // macOS has a `java` that only says how to get one.
    findIn: process.platform === 'darwin' ? working('java', '-version') : file('java'),
    folders: inBrew('opt/openjdk/bin'),
    packages: { 'apt-get': 'default-jre-headless', dnf: 'java-latest-openjdk-headless', brew: 'openjdk' },
  },
  zookeeper: {
    title: 'ZooKeeper',
    findIn: findZooKeeper,
    folders: ['/usr/share/java', '/opt/zookeeper', ...inBrew('opt/zookeeper/libexec')],
    packages: { 'apt-get': 'zookeeper', brew: 'zookeeper' },
    otherwise: 'unpack a release of zookeeper.apache.org',
  },
  postgres: {
    title: 'PostgreSQL',
    findIn: (folder) => (['initdb', 'postgres', 'pg_dump'].every((name) => file(name)(folder)) ? folder : undefined),
    folders: ['/usr/lib/postgresql/*/bin', '/usr/pgsql-*/bin', ...inBrew('opt/postgresql*/bin')],
    packages: { 'apt-get': 'postgresql', dnf: 'postgresql-server', brew: 'postgresql@18' },
    service: 'postgresql',
  },
  mariadb: {
    title: 'MariaDB',
    findIn: file('mariadbd'),
    packages: { 'apt-get': 'mariadb-server', dnf: 'mariadb-server', brew: 'mariadb' },
    service: 'mariadb',
  },
  mysql: {
    title: 'MySQL 8',
    // MariaDB has a `mysqld` too.
    findIn: (folder) => (file('mariadbd')(folder) === undefined ? file('mysqld')(folder) : undefined),
    folders: [join(condaPrefix, 'bin'), ...inBrew('opt/mysql@8.4/bin')],
    packages: { brew: 'mysql@8.4' },
    condaPackage: 'mysql-server=8.4',
    longOnly: true,
  },
  pgbouncer: { title: 'PgBouncer', findIn: file('pgbouncer'), packages: everywhere('pgbouncer'), service: 'pgbouncer' },
  nginx: {
    title: 'nginx',
    findIn: file('nginx'),
    packages: { ...everywhere('nginx'), 'apt-get': 'nginx-light' },
    service: 'nginx',
  },
  haproxy: { title: 'HAProxy', findIn: file('haproxy'), packages: everywhere('haproxy'), service: 'haproxy' },
  tinyproxy: {
    title: 'Tinyproxy',
    findIn: file('tinyproxy'),
    packages: { ...everywhere('tinyproxy'), 'apt-get': 'tinyproxy-bin' },
  },
  redis: {
    title: 'Redis',
    findIn: file('redis-server'),
    packages: { ...everywhere('redis'), 'apt-get': 'redis-server' },
    service: 'redis-server',
    longOnly: true,
  },
  prometheus: {
    title: 'Prometheus and promtool',
    findIn: (folder) => (['prometheus', 'promtool'].every((name) => file(name)(folder)) ? folder : undefined),
    packages: { 'apt-get': 'prometheus', brew: 'prometheus' },
    otherwise: 'unpack a release of prometheus.io',
    service: 'prometheus',
    longOnly: true,
  },
  alertmanager: {
    title: 'Alertmanager',
    findIn: file('prometheus-alertmanager', 'alertmanager'),
    packages: { 'apt-get': 'prometheus-alertmanager' },
    otherwise: 'unpack a release of prometheus.io',
    service: 'prometheus-alertmanager',
  },
  chromium: {
    title: 'Chromium or Chrome',
    findIn: file('chromium', 'chromium-browser', 'google-chrome', 'Chromium', 'Google Chrome'),
    folders: ['/Applications/*Chrom*.app/Contents/MacOS'],
    packages: { ...everywhere('chromium'), brew: 'google-chrome' },
  },
  curl: { title: 'curl', findIn: file('curl'), packages: everywhere('curl') },
  python: {
    title: `Python ${pythonVersion} with the packages of the tests`,
    findIn: working('python3', '-c', `${versionCheck}; ${packagesCheck}`),
    folders: [join(pythonPrefix, 'bin')],
    packages: {},
    otherwise: `python${pythonVersion} -m venv ${pythonPrefix} && ${pythonPrefix}/bin/pip install ${pythonPackages.join(' ')}`,
  },
  jq: { title: 'jq', findIn: file('jq'), packages: everywhere('jq'), longOnly: true },
  go: {
    title: 'Go',
    findIn: file('go'),
    packages: { 'apt-get': 'golang-go', dnf: 'golang', brew: 'go' },
  },
  javac: {
    title: 'a compiler for Java 25',
    findIn: working('javac', '--release', '25', '-version'),
    packages: { dnf: 'java-latest-openjdk-devel', brew: 'openjdk' },
    otherwise: 'put a JDK of adoptium.net on the PATH',
  },
  grpc_java: {
    title: 'the jars of gRPC, with their dependencies',
    findIn: folderWith(...grpcJars),
    folders: ['/usr/share/java'],
    packages: {
      'apt-get': [
        'grpc',
        'protobuf',
        'perfmark',
        'netty',
        'guava',
        'google-gson',
        'jsr305',
        'geronimo-annotation-1.3-spec',
      ]
        .map((name) => `lib${name}-java`)
        .join(' '),
    },
    otherwise: debianOnly,
    longOnly: true,
  },
  common_protos: {
    title: "the jar with Google's common protos",
    findIn: folderWith('proto-google-common-protos.jar'),
    folders: ['/usr/share/java'],
    packages: { 'apt-get': 'libgoogle-common-protos-java' },
    otherwise: debianOnly,
    longOnly: true,
  },
  grpc_java_plugin: {
    title: "protoc's gRPC plugin for Java",
    findIn: file('grpc_java_plugin', 'protoc-gen-grpc-java'),
    packages: { 'apt-get': 'protobuf-compiler-grpc-java-plugin' },
    otherwise: debianOnly,
    longOnly: true,
  },
  maven: {
    title: 'Maven 3.10',
    findIn: file('mvn'),
    packages: { brew: 'maven' },
    otherwise: 'put a release of maven.apache.org on the PATH',
  },
  grpc_go: {
    title: 'the sources of gRPC for Go',
    findIn: folderWith('src/google.golang.org/grpc', 'src/github.com/golang/protobuf/proto/wrappers.go'),
    folders: ['/usr/share/gocode'],
    packages: { 'apt-get': 'golang-google-grpc-dev golang-google-protobuf-dev golang-github-golang-protobuf-1-5-dev' },
    otherwise: debianOnly,
    longOnly: true,
  },
  grpc_go_plugins: {
    title: "protoc's plugins for Go",
    findIn: folderWith('protoc-gen-go', 'protoc-gen-go-grpc'),
    packages: { 'apt-get': 'protoc-gen-go protoc-gen-go-grpc', brew: 'protoc-gen-go protoc-gen-go-grpc' },
    longOnly: true,
  },
  protoc: {
    title: 'the protobuf compiler',
    findIn: file('protoc'),
    packages: { ...everywhere('protobuf-compiler'), brew: 'protobuf' },
  },
  grpc_plugin: {
    title: "protoc's gRPC plugin for Python",
    findIn: file('grpc_python_plugin'),
    packages: { 'apt-get': 'protobuf-compiler-grpc', dnf: 'grpc-plugins', brew: 'grpc' },
  },
  systemd: {
    title: 'systemd-analyze',
    findIn: file('systemd-analyze'),
    packages: { 'apt-get': 'systemd', dnf: 'systemd' },
    otherwise: linuxOnly,
  },
  faketime: {
    title: 'the library of faketime',
    findIn: file('libfaketimeMT.so.1'),
    folders: ['/usr/lib/*-linux-gnu/faketime', '/usr/lib64/faketime', '/usr/lib64'],
    packages: { 'apt-get': 'faketime', dnf: 'libfaketime' },
    otherwise: linuxOnly,
  },
  prlimit: {
    title: 'prlimit',
    findIn: file('prlimit'),
    packages: { 'apt-get': 'util-linux', dnf: 'util-linux' },
    otherwise: linuxOnly,
  },
  strace: {
    title: 'strace, with the right to trace',
    findIn: working('strace', '-qq', '-o', '/dev/null', 'true'),
    packages: { 'apt-get': 'strace', dnf: 'strace' },
    otherwise: linuxOnly,
  },
  mount: {
    title: 'the right to mount a small disk',
    findIn: findMount,
    packages: {},
    otherwise: `${linuxOnly} as root`,
  },
  setpriv: {
    title: 'the right to run scripts as another user',
    findIn: (folder) => (process.getuid?.() === 0 ? file('setpriv')(folder) : undefined),
    packages: {},
    otherwise: `${linuxOnly} as root`,
  },
  bwrap: {
    title: 'bubblewrap',
    findIn: file('bwrap'),
    packages: { 'apt-get': 'bubblewrap', dnf: 'bubblewrap' },
    otherwise: linuxOnly,
    longOnly: true,
  },
  debootstrap: {
    title: 'debootstrap',
    findIn: file('debootstrap'),
    folders: ['/usr/sbin'],
    packages: { 'apt-get': 'debootstrap debian-archive-keyring', dnf: 'debootstrap' },
    otherwise: `${linuxOnly} as root`,
    longOnly: true,
  },
  busybox: {
    title: 'a static BusyBox',
    findIn: file('busybox'),
    packages: { 'apt-get': 'busybox-static', dnf: 'busybox' },
    otherwise: linuxOnly,
    longOnly: true,
  },
  micromamba: deployTool('micromamba'),
  helm: deployTool('helm', 'kubernetes-helm'),
  kubectl: deployTool('kubectl', 'kubernetes-client'),
  kube_apiserver: deployTool('kube-apiserver', 'kubernetes-server'),
  etcd: deployTool('etcd'),
  compose: deployTool('docker-compose'),
  grpcurl: {
    ...deployTool('grpcurl'),
    deployOnly: false,
    packages: { brew: 'grpcurl' },
    condaPackage: 'grpcurl',
    folders: [join(condaPrefix, 'bin')],
  },
  actionlint: deployTool('actionlint'),
  proc: {
    title: 'the file system /proc',
    findIn: (folder) => (existsSync(join(folder, 'thread-self/io')) ? folder : undefined),
    folders: ['/proc'],
    packages: {},
    otherwise: linuxOnly,
  },
} satisfies Record<string, SystemPart>;

export type PartName = keyof typeof systemParts;
export const partNames = Object.keys(systemParts) as PartName[];

type Environment = Record<string, string | undefined>;

/** Name of the variable with the only folder in which a part is searched. */
export const variableOf = (name: PartName): string => `TEST_${name.toUpperCase()}_DIR`;

/** Returns the folders that fit a pattern with one `*` segment, the highest version first. */
function expand(pattern: string): string[] {
  const [, parent, segment, rest = ''] = /^(.*?)\/([^/]*\*[^/]*)(.*)$/.exec(pattern) ?? [];
  if (parent === undefined || segment === undefined) return [pattern];
  const fits = new RegExp(`^${segment.replaceAll('.', '\\.').replaceAll('*', '.*')}$`);
  return entriesOf(parent)
    .filter((name) => fits.test(name))
    .toSorted((a, b) => b.localeCompare(a, 'en', { numeric: true }))
    .map((name) => join(parent, name, rest));
}

const onPath = (env: Environment): string[] => (env['PATH'] ?? '').split(delimiter).filter((folder) => folder !== '');

/** Returns the path of a part, or undefined if this machine does not have it. */
export function findPart(name: PartName, env: Environment = process.env): string | undefined {
  const part: SystemPart = systemParts[name];
  const only = env[variableOf(name)];
  const folders = only ? [only] : [...onPath(env), ...(part.folders ?? []).flatMap(expand), ...programFolders];
  for (const folder of new Set(folders)) {
    const path = part.findIn(folder);
    if (path !== undefined) return path;
  }
  return undefined;
}

/** Returns a Python on the PATH that can make the environment of the part `python`. */
export function findBasePython(env: Environment = process.env): string | undefined {
  const check = `${versionCheck}; import ensurepip`;
  const finders = ['python3', `python${pythonVersion}`].map((name) => working(name, '-c', check));
  return onPath(env)
    .flatMap((folder) => finders.map((find) => find(folder)))
    .find((path) => path !== undefined);
}

export function packageManager(env: Environment = process.env): PackageManager | undefined {
  const folders = [...onPath(env), ...programFolders];
  const managers = process.platform === 'darwin' ? (['brew'] as const) : (['apt-get', 'dnf', 'brew'] as const);
  return managers.find((name) => folders.some(file(name)));
}

/** Says how to get a part on a system with this package manager. */
export function howToGet(name: PartName, manager = packageManager(), env: Environment = process.env): string {
  const { packages, otherwise }: SystemPart = systemParts[name];
  const variable = variableOf(name);
  const known = manager === undefined ? undefined : packages[manager];
  const command = `${manager === 'brew' ? '' : 'sudo '}${manager} install ${known}`;
  const way = known === undefined ? (otherwise ?? 'install it') : command;
  if (env[variable]) return `it is not in ${variable}=${env[variable]}; correct that, or unset it and: ${way}`;
  return way.startsWith(linuxOnly) ? way : `${way} (${variable} can name its folder)`;
}

const found = new Map<PartName, string>();

/**
 * Returns the path of a part, or throws an error that says how to get it. Give the name as a literal: needed-parts.ts
 * finds the tests that need a part by these calls.
 */
export function systemPart(name: PartName): string {
  const declared = process.env['TEST_DECLARED_PARTS'];
  if (declared !== undefined && !declared.split(',').includes(name))
    throw new Error(`the line "System parts" at the head of this test file lacks ${name}`);
  const path = found.get(name) ?? findPart(name);
  if (path === undefined) throw new Error(`${systemParts[name].title} is missing: ${howToGet(name)}`);
  found.set(name, path);
  return path;
}
