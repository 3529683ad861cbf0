import type { Amounts } from '../../../../shared/job/resources.ts';
import type { Worker } from './worker.ts';
import { Totals } from './worker-executions.ts';

/** A node on which a waiting run keeps resources from the runs behind it. */
export interface Claim {
  runId: string;
  needs: Amounts;
}

/**
 * The resources of a group's nodes. Used amounts follow from the attempts that the store has for a node, including those
 * of a lost process that may return, and from the starts that are being committed. So they are exact after a takeover.
 *
 * A run that lacks resources claims a node, and the runs behind it that need one of the same names do not start there.
 * Claims are made anew before each start, always on the node that lacks least. That lack only falls until the run starts,
 * unless other runs come before it.
 */
export class NodeResources {
  /** The processes of each node. */
  #processes = new Map<string, Worker[]>();
  /** The needs of the starts that are being committed, by node. */
  readonly #underWay = new Map<string, { starts: number; needs: Totals }>();
  readonly #claims = new Map<string, Claim[]>();
  /** Whether some worker offers resources. */
  isOffered = false;

  /** Handles a change of the workers or their offers. */
  changed(workers: readonly Worker[]): void {
    this.isOffered = workers.some(({ offer }) => offer.size > 0);
    this.#processes = new Map();
    for (const worker of this.isOffered ? workers : []) {
      const { nodeId } = worker.identity;
      this.#processes.getOrInsert(nodeId, []).push(worker);
    }
  }

  /** Returns the amount that the jobs on a node use. */
  used(nodeId: string, name: string): number {
    let used = this.#underWay.get(nodeId)?.needs.of(name) ?? 0;
    for (const { executions } of this.#processes.get(nodeId) ?? []) used += executions.booked.of(name);
    return used;
  }

  /** Returns the largest share of a need that a worker has not left. 0 means that it has enough of each. */
  lack(needs: Amounts, { identity, offer }: Worker): number {
    let lack = 0;
    for (const [name, need] of needs) {
      const left = (offer.get(name)?.amount ?? 0) - this.used(identity.nodeId, name);
      lack = Math.max(lack, (need - left) / need);
    }
    return lack;
  }

  /** Whether a job with these needs can start on a worker now. */
  hasRoom(needs: Amounts, worker: Worker): boolean {
    return this.lack(needs, worker) === 0 && this.claimAgainst(needs, worker) === undefined;
  }

  /** Books a start that is being committed. Returns the callback for the end of the commit. */
  begin(needs: Amounts, nodeId: string): () => void {
    const underWay = this.#underWay.getOrInsertComputed(nodeId, () => ({ starts: 0, needs: new Totals() }));
    underWay.starts++;
    underWay.needs.change(needs, 1);
    return () => {
      underWay.needs.change(needs, -1);
      if (--underWay.starts === 0) this.#underWay.delete(nodeId);
    };
  }

  /** Returns the claim that keeps a job with these needs from a worker. */
  claimAgainst(needs: Amounts, { identity }: Worker): Claim | undefined {
    return this.#claims
      .get(identity.nodeId)
      ?.find((claim) => claim.needs.some(([claimed]) => needs.some(([name]) => name === claimed)));
  }

  /** Claims the one of these workers that lacks least. */
  claim(claim: Claim, workers: readonly Worker[]): void {
    let best: { nodeId: string; lack: number } | undefined;
    for (const worker of workers) {
      const lack = this.lack(claim.needs, worker);
      if (best === undefined || lack < best.lack) best = { nodeId: worker.identity.nodeId, lack };
    }
    if (best !== undefined) this.#claims.getOrInsert(best.nodeId, []).push(claim);
  }

  dropClaims(): void {
    this.#claims.clear();
  }
}
