import { createServer, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';
import { JobClient, type NewJob } from '../../services/job-client/index.ts';
import { addUp, countDirectly, type Totals } from './count.ts';
import type { CountTask } from './runners.ts';
import { type Suite, workerGroup } from './suite.ts';

/** A web server that keeps what it is sent. */
export interface Inbox {
  /** host:port */
  address: string;
  received: string[];
  close(): void;
}

/** Starts a server on a free port of 127.0.0.1. */
export async function openInbox(): Promise<Inbox> {
  const received: string[] = [];
  const server: Server = createServer((request, response) => {
    void text(request).then((body) => {
      received.push(body);
      response.end('thank you');
    });
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  const { port } = server.address() as AddressInfo;
  return { address: `127.0.0.1:${port}`, received, close: () => void server.close() };
}

/** Turns totals on standard input into a sentence. */
const script = `
let totals = '';
process.stdin.on('data', (text) => (totals += text)).on('end', () => {
  const { files, words } = JSON.parse(totals);
  console.log(files + ' pages of documentation have ' + words + ' words');
});`;

function nightly(task: CountTask, inbox: Inbox): NewJob {
  return {
    task_id: 'nightly',
    node_group: workerGroup,
    workflow: {
      steps: [
        { name: 'count', job: { type: 'count', payload: Buffer.from(JSON.stringify(task)) } },
        {
          name: 'report',
          job: { script: { program: 'node', text: script } },
          after: [{ step: 'count' }],
          input: 'count',
        },
        {
          name: 'send',
          job: { web_call: { url: `http://${inbox.address}/reports` } },
          after: [{ step: 'report' }],
          input: 'report',
        },
      ],
    },
  };
}

/** Runs a workflow: counts some files by map-reduce, makes a report by a script, and posts it. Returns what went wrong. */
export async function runNightly(
  suite: Suite,
  inbox: Inbox,
  root: string,
  paths: readonly string[],
): Promise<string[]> {
  const client = new JobClient({ gateway: suite.gateway });
  try {
    const { message } = await client.run(nightly({ root, paths, pauseMs: 0 }, inbox));
    const { files, words }: Totals = addUp(new Map(paths.map((path) => [path, countDirectly(`${root}/${path}`)])));
    const expected = `${files} pages of documentation have ${words} words`;
    const got = inbox.received.map((each) => each.trim());
    return got.length === 1 && got[0] === expected && message.includes('thank you')
      ? []
      : [`the workflow sent ${JSON.stringify(got)}, not "${expected}", and ended with ${message}`];
  } finally {
    await client.close();
  }
}
