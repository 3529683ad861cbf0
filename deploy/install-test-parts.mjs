// Installs the missing parts of test/kit/system-parts.ts, as root on a Debian-like system. With `peers`, it installs
// what `npm run bench -- --peers` needs, and with `long tests` also the parts that only long tests use. Nothing is started as
// a system service: every test starts its own copy.
// A part that stays missing is a failure only with `peers` or CI=true. Otherwise `npm test` leaves out what needs it.
import { spawnSync } from 'node:child_process';
import { chmodSync, existsSync, rmSync, writeFileSync } from 'node:fs';
import './ensure-built.mjs';

const {
  condaPrefix,
  findBasePython,
  pythonPackages,
  pythonPrefix,
  pythonVersion,
  findPart,
  howToGet,
  packageManager,
  partNames,
  systemParts,
  variableOf,
} = await import('../dist/test/kit/system-parts.js');

const policyFile = '/usr/sbin/policy-rc.d';

/**
 * Runs `work` while no package may start a service (exit code 101 means "not allowed"). An existing policy is left
 * unchanged.
 */
function withoutServices(work) {
  const ownsPolicy = !existsSync(policyFile);
  const remove = () => ownsPolicy && rmSync(policyFile, { force: true });
  const interrupted = () => {
    remove();
    process.exit(1);
  };
  if (ownsPolicy) {
    writeFileSync(policyFile, '#!/bin/sh\nexit 101\n');
    chmodSync(policyFile, 0o755);
  }
  process.once('SIGINT', interrupted);
  process.once('SIGTERM', interrupted);
  try {
    work();
  } finally {
    remove();
    process.off('SIGINT', interrupted);
    process.off('SIGTERM', interrupted);
  }
}

const run = (command, args) => {
  const { status, error } = spawnSync(command, args, {
    stdio: ['ignore', 2, 2],
    env: { ...process.env, DEBIAN_FRONTEND: 'noninteractive' },
  });
  return error === undefined && status === 0;
};

/**
 * Stops and disables services, which would otherwise start at the next boot. Only for those that this script installed.
 */
function keepServicesOff(services) {
  if (!existsSync('/run/systemd/system')) return;
  for (const service of services) run('systemctl', ['disable', '--now', service]);
}

/** Timeout for the locks of apt. A fresh machine holds them in its first minutes, while it installs its own updates. */
const lockTimeoutS = 600;

/**
 * Updates the package lists, with retries: apt-get waits for the lock of the packages, but not for that of the lists.
 */
function updateLists() {
  const until = Date.now() + lockTimeoutS * 1_000;
  for (;;) {
    const { status, stderr } = spawnSync('apt-get', ['update', '-q'], {
      stdio: ['ignore', 2, 'pipe'],
      encoding: 'utf8',
      env: { ...process.env, LC_ALL: 'C' },
    });
    if (status !== 0 && stderr?.includes('Could not get lock') && Date.now() < until) {
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 2_000);
      continue;
    }
    process.stderr.write(stderr ?? '');
    if (status !== 0) process.stderr.write('apt-get update failed; going on with the lists that are here\n');
    return;
  }
}

function install(missing) {
  const packages = missing.flatMap((part) => part.packages['apt-get'].split(' '));
  process.stderr.write(`Installing system packages for the ${wanted} with apt-get: ${packages.join(' ')}\n`);
  withoutServices(() => {
    updateLists();
    run('apt-get', [
      '-o',
      `DPkg::Lock::Timeout=${lockTimeoutS}`,
      'install',
      '-y',
      '-q',
      '--no-install-recommends',
      ...packages,
    ]);
  });
  keepServicesOff(missing.flatMap((part) => part.service ?? []));
}

/** Makes a virtual environment, or without a fitting Python one of conda-forge, and installs the latest packages. */
function installPython() {
  process.stderr.write(
    `Installing Python packages for the ${wanted} in ${pythonPrefix}: ${pythonPackages.join(' ')}\n`,
  );
  const base = findBasePython();
  rmSync(pythonPrefix, { recursive: true, force: true });
  const isMade = base
    ? run(base, ['-m', 'venv', pythonPrefix])
    : run('micromamba', ['create', '-qy', '-p', pythonPrefix, '-c', 'conda-forge', `python=${pythonVersion}`, 'pip']);
  if (isMade) run(`${pythonPrefix}/bin/python3`, ['-m', 'pip', 'install', '--quiet', ...pythonPackages]);
  else process.stderr.write(`That needs Python ${pythonVersion} with venv, or micromamba, on the PATH\n`);
}

const wanted = process.argv[2] ?? 'tests';
const ofTests = partNames.filter(
  (name) => !systemParts[name].deployOnly && (wanted === 'long tests' || !systemParts[name].longOnly),
);
const needed = wanted === 'peers' ? ['postgres', 'redis'] : ofTests;
const isMissing = (name) => findPart(name) === undefined;

if (process.getuid?.() === 0 && packageManager() === 'apt-get') {
  // A part whose variable names a folder is not expected at the location of its package.
  const packaged = needed.filter((name) => systemParts[name].packages['apt-get'] && !process.env[variableOf(name)]);
  const missing = packaged.filter(isMissing).map((name) => systemParts[name]);
  if (missing.length > 0) install(missing);
  const ofConda = needed.filter((name) => systemParts[name].condaPackage && !process.env[variableOf(name)]);
  const packages = ofConda.map((name) => systemParts[name].condaPackage);
  if (ofConda.some(isMissing))
    run('micromamba', ['create', '-qy', '-p', condaPrefix, '-c', 'conda-forge', ...packages]);
  if (needed.includes('python') && !process.env[variableOf('python')] && isMissing('python')) installPython();
}
if (wanted === 'peers' || process.env.CI === 'true') {
  const lines = needed.filter(isMissing).map((name) => `  ${systemParts[name].title}: ${howToGet(name)}\n`);
  if (lines.length > 0) {
    process.stderr.write(`System parts for the ${wanted} are missing:\n${lines.join('')}`);
    process.exit(1);
  }
}
