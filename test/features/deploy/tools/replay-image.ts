import { cpSync, mkdirSync, realpathSync, symlinkSync } from 'node:fs';
import { homedir } from 'node:os';
import { dirname, join, resolve } from 'node:path';
import { DockerfileParser } from 'dockerfile-ast';
import { systemPart } from '../../../kit/system-parts.ts';
import { deployText, readImage } from '../../../harness/deploy/deploy-files.ts';
import { rootWords } from './root-folder.ts';
import { runTool } from './run-tool.ts';

/** The PATH inside an image. */
export const imagePath = '/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin';

/** Fills a folder like the base image: the smallest Debian of its release, with libatomic, Node.js and npm. */
export async function makeBaseImage(root: string): Promise<void> {
  const release = /-(\w+)-slim$/.exec(readImage().bases[0] ?? '')?.[1] ?? '';
  await runTool(systemPart('debootstrap'), ['--variant=minbase', '--include=libatomic1', release, root]);
  const npm = realpathSync(join(dirname(process.execPath), 'npm'));
  cpSync(join(npm, '../..'), join(root, 'usr/local/lib/node_modules/npm'), { recursive: true });
  symlinkSync('../lib/node_modules/npm/bin/npm-cli.js', join(root, 'usr/local/bin/npm'));
  cpSync(process.execPath, join(root, 'usr/local/bin/node'), { dereference: true });
}

/** Returns the words of bubblewrap that let npm and apt reach the registries as they do on this machine. */
function networkWords(): string[] {
  return [
    ...['/etc/hosts', '/etc/resolv.conf'].flatMap((file) => ['--ro-bind', file, file]),
    ...['--ro-bind', '/etc/ssl/certs/ca-certificates.crt', '/tmp/ca', '--setenv', 'NODE_EXTRA_CA_CERTS', '/tmp/ca'],
    ...['--bind-try', join(homedir(), '.npm'), '/tmp/npm', '--setenv', 'npm_config_cache', '/tmp/npm'],
  ];
}

export interface Build {
  /** Folder of `makeBaseImage`. */
  base: string;
  context: string;
  /** The values of `--build-arg`. */
  args: Record<string, string>;
}

/** Runs the steps of the Dockerfile. Each stage is a copy of the base in `folder`. Returns that of the last one. */
export async function replayImage({ base, context, args }: Build, folder: string): Promise<string> {
  let [root, cwd] = ['', '/'];
  let env: NodeJS.ProcessEnv = {};
  for (const step of DockerfileParser.parse(deployText('Dockerfile')).getInstructions()) {
    const [keyword, text] = [step.getKeyword(), step.getArgumentsContent() ?? ''];
    if (keyword === 'FROM') {
      [root, cwd] = [join(folder, / AS (\w+)/.exec(text)?.[1] ?? 'image'), '/'];
      env = { PATH: imagePath, HOME: '/root' };
      await runTool('cp', ['-a', base, root]);
    } else if (keyword === 'ARG' || keyword === 'ENV') {
      for (const [, name = '', value] of text.matchAll(/(\w+)=(\S+)/g)) env[name] = args[name] ?? value;
    } else if (keyword === 'WORKDIR') {
      cwd = text;
      mkdirSync(join(root, cwd), { recursive: true });
    } else if (keyword === 'COPY') {
      const stage = /--from=(\w+)/.exec(step.getTextContent())?.[1];
      const [source, target = ''] = text.split(' ');
      const words = ['-c', `cp -a ./${source} "$0"`, join(root, resolve(cwd, target))];
      await runTool('sh', words, { cwd: stage === undefined ? context : join(folder, stage) });
    } else if (keyword === 'RUN') {
      const words = [...rootWords(root), ...networkWords(), '--chdir', cwd, 'sh', '-c', text];
      await runTool(systemPart('bwrap'), words, { env });
    }
  }
  return root;
}
