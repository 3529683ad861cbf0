import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { packageRoot } from '../../shared/package-root.ts';

/** Prints the path or URL of each script that V8 compiles for an import, whether ESM or CommonJS. */
const listScripts = `
  import { Session } from 'node:inspector';
  await import(process.argv[1]);
  const session = new Session();
  session.connect();
  session.on('Debugger.scriptParsed', ({ params }) => console.log(params.url));
  session.post('Debugger.enable');
`;

it('importing the client loads neither SQLite nor ZooKeeper, nor any other dependency of the services', () => {
  const entry = new URL('index.js', import.meta.url).href;
  const scripts = execFileSync(process.execPath, ['--input-type=module', '-e', listScripts, entry], {
    encoding: 'utf8',
  });
  const { dependencies } = JSON.parse(readFileSync(join(packageRoot, 'package.json'), 'utf8')) as {
    dependencies: object;
  };
  const loaded = Object.keys(dependencies).filter((name) => scripts.includes(`/node_modules/${name}/`));
  expect(loaded).toEqual(['@grpc/grpc-js', 'lru-cache', 'pino', 'protobufjs']);
});
