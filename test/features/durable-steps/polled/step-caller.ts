import { type JsonTask, Poller } from '../../../harness/one-process/poller.ts';
import type { Site } from '../../../harness/programs/site.ts';
import { eventually } from '../../../kit/eventually.ts';

/** A step as the JSON of the two calls has it. */
export interface JsonStep {
  name?: string;
  state?: string;
  result?: string;
  key?: string;
  required?: boolean;
  error?: { message: string; code?: string };
  received?: { name: string; value?: string; message_id?: string };
}

export interface JsonReply {
  steps?: JsonStep[];
  next_page_token?: string;
  journal_key?: string;
  begin_first?: boolean;
  ending?: { outcome: string; message: string; retry_at?: string; end_cause?: string };
}

export const stateOf = (step: JsonStep | undefined): string => step?.state?.replace('DURABLE_STEP_STATE_', '') ?? '';

/** A worker without a library, which holds one attempt at a time. Each has a group of its own, with one task. */
export class StepCaller {
  readonly run: { task_id: string; node_group: string };
  readonly poller: Poller;
  task!: JsonTask;
  readonly #site: Site;

  constructor(site: Site, group: string) {
    this.#site = site;
    this.run = { task_id: 'order', node_group: group };
    this.poller = new Poller(site.consoleUrl, group, 'plain');
  }

  /** Submits the task, and takes its first attempt. */
  static async begin(site: Site, group: string, offer: object = {}): Promise<StepCaller> {
    const caller = new StepCaller(site, group);
    await site.client.submit({ ...caller.run, type: 'resize' });
    await caller.take(offer);
    return caller;
  }

  async take(offer: object = {}): Promise<void> {
    this.task = await whenReady(() => this.poller.take({ journal_chunks: true, lease: '1h', ...offer }));
  }

  /** Returns the steps of all pages, and the number of pages. */
  async open(): Promise<{ steps: JsonStep[]; pages: number }> {
    const steps: JsonStep[] = [];
    let token: string | undefined = '';
    let pages = 0;
    for (; token !== undefined; pages++) {
      const page: JsonReply = await this.#call('OpenJournal', { page_token: token });
      steps.push(...(page.steps ?? []));
      token = page.next_page_token;
    }
    return { steps, pages };
  }

  record(...items: object[]): Promise<JsonReply> {
    return this.#call('RecordSteps', { items });
  }

  async recordOne(item: object): Promise<JsonStep> {
    return (await this.record(item)).steps?.[0] ?? {};
  }

  /** Ends the attempt as a reply has demanded. */
  async obey({ ending }: JsonReply): Promise<void> {
    await this.poller.end(this.task, ending?.outcome ?? '', ending);
  }

  /** Runs a subcommand of `lts job` for the task, and returns all that it prints. */
  async job(command: string, ...words: string[]): Promise<string> {
    const name = ['--task-id', this.run.task_id, '--group', this.run.node_group, '--target', this.#site.gateway];
    const { out, err } = await this.#site.release.lts('job', command, ...name, ...words);
    return out + err;
  }

  #call(method: string, request: object): Promise<JsonReply> {
    const named = { ...this.poller.named(this.task), ...request };
    return whenReady(() => this.poller.call<JsonReply>(`TaskService/${method}`, named));
  }
}

/** Repeats a call until it has a reply or a refusal, which has an HTTP status from 400. */
async function whenReady<Reply extends object>(call: () => Promise<Reply>): Promise<Reply> {
  const reply = await eventually(() =>
    call().catch((error: Error) => (error.message.startsWith('4') ? error : undefined)),
  );
  if (reply instanceof Error) throw reply;
  return reply;
}
