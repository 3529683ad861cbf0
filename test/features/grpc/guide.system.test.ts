import { delimiter, dirname } from 'node:path';
import { expect, it } from 'vitest';
import { ownServices } from '../../harness/cluster/own-services.ts';
import { runInShell } from '../../kit/example-shell.ts';
import { systemPart } from '../../kit/system-parts.ts';
import { type Block, blocksOf } from '../../rules/blocks.ts';

/** Masks ids, and the indentation and commas that depend on the neighbours of a line. */
const masked = (line: string): string =>
  line
    .replaceAll(/[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}/g, 'ID')
    .replace(/,$/, '')
    .trim();

/** The watch of a group has no end, so it is stopped once it has printed what the guide shows. */
function scriptOf({ text, prints }: Block): string {
  if (!/submit_node_group.*WatchResults/.test(text)) return text;
  const untilPrinted = `until grep -qs '${masked(prints.join())}' watched; do kill -0 $!; sleep 0.1; done`;
  return `${text.trim()} > watched &\n${untilPrinted}; kill $!; cat watched\n`;
}

it('the real grpcurl runs each command of the guide, and prints what it shows', async (test) => {
  const { folder, start } = ownServices(test);
  const free = '127.0.0.1:0';
  const address = await start(
    `standalone --listen ${free} --tracker-listen ${free} --console-listen ${free}`,
  ).address();
  const blocks = blocksOf('docs/guides/grpc.md');
  expect(blocks.filter(({ language, notRun }) => language !== 'sh' || notRun !== undefined)).toEqual([]);
  const scripts = [...blocks.map(scriptOf), 'grpcurl -plaintext $gateway lts.v1.AdminService/ListFeedback'];
  const script = `exec 2>&1\n${scripts.join('echo NEXT-BLOCK\n').replace('127.0.0.1:7400', address)}`;
  const PATH = [dirname(systemPart('grpcurl')), process.env['PATH']].join(delimiter);
  const outputs = (await runInShell(script, folder, { PATH })).split('NEXT-BLOCK');
  expect(outputs.pop()?.trim()).toBe('{}');
  expect(outputs.map((text) => text.split('\n').map(masked))).toEqual(
    blocks.map(({ prints }) => expect.arrayContaining(prints.map(masked))),
  );
});
