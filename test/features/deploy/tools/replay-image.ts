import { existsSync, mkdirSync } from 'node:fs';
import { homedir } from 'node:os';
import { dirname, join, resolve } from 'node:path';
import { DockerfileParser } from 'dockerfile-ast';
import { systemPart } from '../../../kit/system-parts.js';
import { deployText } from '../../../harness/deploy/deploy-files.js';
import { runTool } from './run-tool.js';

/** The PATH inside an image. */
export const imagePath = '/usr/local/bin:/base/bin:/usr/bin:/bin';

/**
 * Returns the words with which bubblewrap makes a folder the root. The system and the Node.js of this machine stand for
 * the base image and its Debian packages.
 */
export function rootWords(root: string): string[] {
  const system = ['/usr', '/bin', '/lib', '/lib64', '/etc'].filter((folder) => existsSync(folder));
  return [
    ...['--bind', root, '/', ...system.flatMap((folder) => ['--ro-bind', folder, folder])],
    ...['--ro-bind', dirname(dirname(process.execPath)), '/base', '--bind', join(root, 'local'), '/usr/local/bin'],
    ...['--dev', '/dev', '--proc', '/proc', '--perms', '1777', '--tmpfs', '/tmp', '--die-with-parent'],
  ];
}

/** Runs the steps of the Dockerfile, except those of apt-get. Each stage is a folder. Returns that of the last one. */
export async function replayImage(context: string, folder: string): Promise<string> {
  const env = {
    ...process.env,
    PATH: imagePath,
    TMPDIR: '/tmp',
  };
  let [root, cwd] = ['', '/'];
  for (const step of DockerfileParser.parse(deployText('Dockerfile')).getInstructions()) {
    const [keyword, text] = [step.getKeyword(), step.getArgumentsContent() ?? ''];
    if (keyword === 'FROM') {
      [root, cwd] = [join(folder, / AS (\w+)/.exec(text)?.[1] ?? 'image'), '/'];
      mkdirSync(join(root, 'local'), { recursive: true });
    } else if (keyword === 'WORKDIR') {
      cwd = text;
      mkdirSync(join(root, cwd), { recursive: true });
    } else if (keyword === 'COPY') {
      const stage = /--from=(\w+)/.exec(step.getTextContent())?.[1];
      const [source, target = ''] = text.split(' ');
      const words = ['-c', `cp -a ./${source} "$0"`, join(root, resolve(cwd, target))];
      await runTool('sh', words, { cwd: stage === undefined ? context : join(folder, stage) });
    } else if (keyword === 'RUN' && !text.startsWith('apt-get')) {
      // npm keeps its settings and its cache in the home folder.
      const words = [...rootWords(root), '--bind', homedir(), homedir(), '--chdir', cwd, 'sh', '-c', text];
      await runTool(systemPart('bwrap'), words, { env });
    }
  }
  return root;
}
