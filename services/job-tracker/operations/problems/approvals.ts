/**
 * Finds the approvals that wait in the owned groups.
 *
 * The job of each wait is read once: after its arrival, or after a takeover. Memory then has the ids of the approvals, and
 * each round checks the states of a bounded number of them. Sleeping runs are never read. The first approvals of a group
 * are problems of their own until they end, and the others are counted in one more problem until they get a place.
 */
import { readGivenFields } from '../../../../shared/grpc/codecs/job-codec.ts';
import { builtInTypes } from '../../../../shared/job/built-in-jobs.ts';
import { formatInstant } from '../../../../shared/problems/problem-texts.ts';
import type { GroupQueue, OwnedGroups } from '../../core/queue/owned-groups.ts';
import type { InstanceRow, WithStatus } from '../../store/status-store.ts';
import { type Finding, type Problem, subjectOf, titleOf, toCause } from './problem.ts';

export interface ApprovalDeps {
  store: WithStatus<'findInstance' | 'findJobs' | 'findStates' | 'listInstances'>;
  groups: Pick<OwnedGroups, 'groups'>;
}

const kind = 'APPROVAL_WAITS';
/** Maximum number of approvals that are problems of their own. */
const [maxListedInGroup, maxListedInPartition] = [50, 100];
/** Limits of one round: pages of new waits, approvals that become problems, and ids in each of its two checks. */
const [maxPages, maxDescribed, maxChecked] = [20, 50, 1_000];
const pageRows = 200;

interface GroupApprovals {
  readonly group: GroupQueue;
  /** The waiting approvals by id, each with the workflow whose step it is. */
  readonly waiting: Map<string, string | undefined>;
  /** The problems of some of them, by id. */
  readonly listed: Map<string, Finding>;
  /** `waitArrivals` of the group, and the newest arrival in the store, as of the last complete search. */
  searched: { arrivals: number; seq: number };
  /** A search that goes on in the next round. */
  search?: { arrivals: number; seq: number; before: number | undefined } | undefined;
  /** The former owner's number of further approvals. It stands until the first search is complete. */
  formerCount: number;
}

export class Approvals {
  readonly #deps: ApprovalDeps;
  /** In the order of their next search. */
  readonly #groups = new Map<GroupQueue, GroupApprovals>();
  /** The places at which the checks go on. */
  readonly #turns: Partial<Record<'listed' | 'waiting', Iterator<[string, GroupApprovals], void>>> = {};

  constructor(deps: ApprovalDeps) {
    this.#deps = deps;
  }

  /** @param before the stored problems of the owned partitions */
  async find(before: readonly Problem[]): Promise<Finding[]> {
    this.#followGroups(before.filter((problem) => problem.kind === kind));
    await this.#dropEnded('listed');
    await this.#dropEnded('waiting');
    await this.#searchGroups();
    const unread = await this.#fillPlaces();
    return [...this.#groups.values()].flatMap((each): Finding[] => {
      const { group, waiting, listed, formerCount } = each;
      const count = Math.max(waiting.size - listed.size - (unread.get(each) ?? 0), formerCount);
      return [...listed.values(), ...(count > 0 ? [{ kind, node_group: group.name, count } as const] : [])];
    });
  }

  /** Returns the ids of the workflows with a step that waits for an approval. */
  workflows(): Set<string | undefined> {
    return new Set([...this.#groups.values()].flatMap(({ waiting }) => [...waiting.values()]));
  }

  /** Forgets the groups that have gone, and begins new ones with the problems that their former owner has stored. */
  #followGroups(before: readonly Problem[]): void {
    const { groups } = this.#deps.groups;
    for (const group of this.#groups.keys()) if (groups.get(group.name) !== group) this.#groups.delete(group);
    for (const group of groups.values()) {
      if (group.waitArrivals === 0 || this.#groups.has(group)) continue;
      const own = before.filter(({ node_group: name }) => name === group.name);
      const listed = new Map(
        own.filter(({ instance_id: id }) => id).map((each) => [each.instance_id, each as Finding]),
      );
      this.#groups.set(group, {
        group,
        waiting: new Map([...listed.keys()].map((id) => [id, undefined])),
        listed,
        searched: { arrivals: 0, seq: 0 },
        formerCount: own.find(({ instance_id: id }) => id === '')?.count ?? 0,
      });
    }
  }

  /** Checks the next approvals of one set, and forgets those that wait no more. */
  async #dropEnded(set: 'listed' | 'waiting'): Promise<void> {
    const turn = (this.#turns[set] ??= this.#idsOf(set));
    const checked = new Map<string, GroupApprovals>();
    while (checked.size < maxChecked && this.#turns[set] !== undefined) {
      const next = turn.next();
      if (next.done) delete this.#turns[set];
      else checked.set(...next.value);
    }
    if (checked.size === 0) return;
    for (const { id, state } of await this.#deps.store.status.findStates([...checked.keys()]))
      if (state === 'WAITING') checked.delete(id);
    for (const [id, { waiting, listed }] of checked) for (const ids of [waiting, listed]) ids.delete(id);
  }

  *#idsOf(set: 'listed' | 'waiting'): Generator<[string, GroupApprovals], void> {
    for (const each of [...this.#groups.values()])
      for (const id of each[set].keys()) if (set === 'listed' || !each.listed.has(id)) yield [id, each];
  }

  /** Reads pages of new waits. Groups take turns. */
  async #searchGroups(): Promise<void> {
    let pages = 0;
    // The loop also visits the entries that it moves to the end.
    for (const [group, each] of this.#groups) {
      if (each.searched.arrivals === group.waitArrivals) continue;
      if (++pages > maxPages) return;
      this.#groups.delete(group);
      this.#groups.set(group, each);
      await this.#searchPage(each);
    }
  }

  async #searchPage(each: GroupApprovals): Promise<void> {
    const { status } = this.#deps.store;
    const { group, searched } = each;
    const { arrivals, seq, before } = each.search ?? { arrivals: group.waitArrivals, seq: searched.seq };
    const filter = { nodeGroup: group.name, taskId: '', type: builtInTypes.wait, before, limit: pageRows };
    const page = await status.listInstances({ ...filter, states: ['WAITING'] });
    const rows = page.rows.filter((row) => row.seq > searched.seq && row.attempts === 0);
    const jobs = rows.length === 0 ? [] : await status.findJobs(rows.map(({ id }) => id));
    for (const [i, job] of jobs.entries()) {
      const { id, parent } = rows[i] as InstanceRow;
      if (readGivenFields(job).wait?.approval) each.waiting.set(id, parent);
    }
    // Large jobs fill the answer before the page ends.
    const next = jobs.length < rows.length ? rows[jobs.length - 1]?.seq : page.nextBefore;
    const reached = { arrivals, seq: Math.max(seq, page.rows[0]?.seq ?? 0) };
    if (next !== undefined && next > searched.seq) each.search = { ...reached, before: next };
    else [each.searched, each.search, each.formerCount] = [reached, undefined, 0];
  }

  /** Makes problems of approvals while there are places. Returns the numbers that have a place, but are read later. */
  async #fillPlaces(): Promise<Map<GroupApprovals, number>> {
    const taken = new Map<number, number>();
    const take = (partition: number, count: number): unknown =>
      taken.set(partition, (taken.get(partition) ?? 0) + count);
    for (const { group, listed } of this.#groups.values()) take(group.partition, listed.size);
    const unread = new Map<GroupApprovals, number>();
    let reads = 0;
    for (const each of this.#groups.values()) {
      const { group, waiting, listed } = each;
      let places = Math.min(maxListedInGroup - listed.size, maxListedInPartition - (taken.get(group.partition) ?? 0));
      for (const id of waiting.keys()) {
        if (listed.has(id)) continue;
        if (places-- <= 0) break;
        take(group.partition, 1);
        if (++reads > maxDescribed) unread.set(each, (unread.get(each) ?? 0) + 1);
        else await this.#list(each, id);
      }
    }
    return unread;
  }

  /** Makes the problem of an approval. Its subject is the task of the outermost workflow. */
  async #list({ waiting, listed }: GroupApprovals, id: string): Promise<void> {
    const { store } = this.#deps;
    const run = await store.status.findInstance({ id });
    if (run?.state !== 'WAITING' || run.job === undefined) return void waiting.delete(id);
    let root = run;
    const steps: string[] = [];
    while (root.parent !== undefined) {
      steps.unshift(root.taskId);
      root = (await store.status.findInstance({ id: root.parent })) ?? { ...root, parent: undefined };
    }
    const { values, ...subject } = subjectOf(root, true);
    const step = steps.length === 0 ? {} : { step: steps.join('/') };
    listed.set(id, {
      kind,
      ...subject,
      since: run.createdAt,
      count: 1,
      cause: toCause((readGivenFields(run.job).wait?.text ?? '').replaceAll(/\s+/g, ' ')),
      instance_id: id,
      values: {
        ...values,
        ...step,
        run: root.id,
        deadline: formatInstant(run.dueAt, ''),
        ...(await titleOf(store, root)),
      },
    });
  }
}
