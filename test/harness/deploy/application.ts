import { type ChildProcess, execFile, spawn } from 'node:child_process';
import { cpSync, existsSync, mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { connect } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { onTestFinished } from 'vitest';
import { packageRoot } from '../../../shared/package-root.ts';
import { npmEnv } from './outside-project.ts';
import { eventually } from '../../kit/eventually.ts';

/** Folder that keeps the installed packages between runs. Delete an application in it to install it again. */
const keptIn = process.env['TEST_APPLICATIONS_DIR'];
const baseEnv = { ...npmEnv, NODE_ENV: undefined, NEXT_TELEMETRY_DISABLED: '1', CHECKPOINT_DISABLE: '1' };

const sourceFolders = {
  nest: 'test/features/bundlers/nest',
  next: 'test/features/bundlers/next',
  orms: 'test/features/outbox/orms',
  sentry: 'test/features/traces/sentry',
};

/** A copy of an application, outside the checkout. */
export class Application {
  readonly folder: string;

  constructor(name: keyof typeof sourceFolders) {
    this.folder = keptIn ? join(keptIn, name) : mkdtempSync(join(tmpdir(), `${name}-`));
    for (const entry of existsSync(this.folder) ? readdirSync(this.folder) : [])
      if (entry !== 'node_modules') rmSync(join(this.folder, entry), { recursive: true });
    cpSync(join(packageRoot, sourceFolders[name]), this.folder, { recursive: true });
  }

  /** Installs its dependencies and the packed file. */
  async install(): Promise<void> {
    if (existsSync(join(this.folder, 'node_modules/light-task-scheduler'))) return;
    const packed = (await this.run(['npm', 'pack', '--silent', '--ignore-scripts', packageRoot])).trim();
    const options = ['--ignore-scripts', '--no-audit', '--no-fund', '--no-package-lock', '--prefer-offline'];
    await this.run(['npm', 'install', ...options, `./${packed}`]);
  }

  /** Runs a command and returns its standard output. Rejects with all output if it fails. */
  run([command = '', ...args]: readonly string[], env: NodeJS.ProcessEnv = {}): Promise<string> {
    return new Promise((resolve, reject) => {
      execFile(command, args, { cwd: this.folder, env: { ...baseEnv, ...env } }, (error, stdout) =>
        error ? reject(new Error(`${error.message}\n${stdout}`)) : resolve(stdout),
      );
    });
  }

  /** Starts a server for the current test, and waits for its port. */
  async serve(file: string, port: number, env: NodeJS.ProcessEnv): Promise<ChildProcess> {
    const server = spawn(process.execPath, [file], {
      cwd: this.folder,
      env: { ...baseEnv, ...env, HOSTNAME: '127.0.0.1', PORT: String(port) },
      stdio: ['ignore', 'ignore', 'inherit'],
    });
    onTestFinished(() => void server.kill('SIGKILL'));
    await eventually(() => isListening(port));
    return server;
  }

  remove(): void {
    if (!keptIn) rmSync(this.folder, { recursive: true, force: true });
  }
}

export function isListening(port: number): Promise<boolean> {
  const socket = connect(port, '127.0.0.1');
  return new Promise<boolean>((resolve) => {
    socket.on('connect', () => resolve(true)).on('error', () => resolve(false));
  }).finally(() => socket.destroy());
}

/** Settings of a scheduler on free ports. */
export const anyPorts = { listen: '127.0.0.1:0', trackerListen: '127.0.0.1:0', consoleListen: '127.0.0.1:0' };
export const installTimeoutMs = 1_800_000;
