import { DoNotRetry, type Runner, type RunnerContext } from '../task-tracker/index.ts';
import { systemClock } from '../../shared/time/clock.ts';
import { hourMs, minuteMs, scattered } from './orders.ts';

/** The new release, which only the group shop has got, breaks credit notes. */
export const [oldRelease, newRelease] = ['2.3.1', '2.4.0'];

export interface ShopWorker {
  nodeGroup: string;
  nodeId: string;
  workThreads: number;
  release: string;
}

const worker = (nodeId: string, workThreads: number): ShopWorker => ({
  nodeGroup: nodeId.replace(/-\d+$/, ''),
  nodeId,
  workThreads,
  release: nodeId.startsWith('shop') ? newRelease : oldRelease,
});

export const liveWorkers: readonly ShopWorker[] = [
  worker('shop-1', 4),
  worker('shop-2', 4),
  worker('mail-1', 4),
  worker('finance-1', 2),
  worker('reports-1', 4),
  worker('warehouse-1', 6),
];
/** Somebody has stopped this one and forgotten it. */
export const billingWorker = worker('billing-1', 2);

type RunnerTable = Record<string, Runner>;

/** The circumstances under which runners work. */
export interface Circumstances {
  release: string;
  /** Whether the history is being played. A fault of that time is gone when a visitor retries its run. */
  isPast?: boolean;
  /** Passes the time that a piece of work takes. */
  work: (ms: number, signal: AbortSignal) => Promise<void>;
}

/** Returns the runners of the shop, which fail in the ways in which such jobs fail. */
export function runnersOf({ release, work, isPast }: Circumstances): RunnerTable {
  const takes =
    (ms: number, result: unknown) =>
    async ({ signal }: RunnerContext): Promise<unknown> =>
      work(ms, signal).then(() => result);
  return {
    ...orderRunners({ release, work }),
    ...reportRunners({ release, work }),
    ...warehouseRunners({ release, work }),
    'payments/collect': takes(95_000, { collected: 214, euros: 18_340 }),
    'orders/export': takes(20_000, 'exported'),
    'orders/match': (context) => work(Math.max(20, 180 - 20 * ageInDays(context)) * 1_000, context.signal),
    'orders/load': async (context) => {
      await work(15_000, context.signal);
      if (ageInDays(context) === 5 && isPast) throw new DoNotRetry('table orders is locked');
    },
    'payments/book': takes(30_000, 'booked'),
    'refund/check': takes(2_000, { euros: 2_500 }),
    'refund/pay': takes(2_000, 'paid'),
    'mail/remind': takes(400, 'queued'),
    closing: takes(6 * minuteMs, 'closed'),
    cleanup: takes(2_000, 'removed 12 files'),
    echo: ({ job }) => job.text(),
  };
}

const ageInDays = ({ scheduledTime }: RunnerContext): number =>
  Math.floor((systemClock.now() - scheduledTime.getTime()) / (24 * hourMs));
const orderOf = ({ job }: RunnerContext): number => Number(/\d+$/.exec(job.taskId)?.[0] ?? 0);
const requestId = (seed: number): string => `req_${scattered(seed, 2 ** 24).toString(36)}Kq${seed.toString(36)}Zb7`;

function orderRunners({ release, work }: Circumstances): RunnerTable {
  const render = async (context: RunnerContext): Promise<unknown> => {
    const order = orderOf(context);
    const pages = scattered(order, 5) === 0 ? 6 : 2;
    await work(pages === 6 ? 2_000 : 400, context.signal);
    context.log.info(`order ${order}: ${pages} pages`);
    return { pages, bytes: 24_000 * pages + (order % 1_000) };
  };
  return {
    'invoice/render': render,
    'credit-note/render': (context) => {
      if (release === oldRelease) return render(context);
      throw new Error(`template "credit-note" has no field customer.vat_id (order ${orderOf(context)})`);
    },
    'mail/send': async (context) => {
      const { log, attempt, signal } = context;
      const order = orderOf(context);
      log.debug('connecting to smtp.example.com:587');
      await work(400, signal);
      if (scattered(order, 70) === 7) throw new DoNotRetry(`550 5.1.1 no such mailbox (${requestId(order)})`);
      if (order % 20 === 7 && attempt < 2) throw new Error('421 4.7.0 Temporary server error. Please try again later');
      log.info('250 2.0.0 Ok: queued');
      return 'queued';
    },
  };
}

const isOfLastDay = ({ scheduledTime }: RunnerContext): boolean =>
  systemClock.now() - scheduledTime.getTime() <= 25 * hourMs;

function reportRunners({ work }: Circumstances): RunnerTable {
  const regions = ['north', 'centre', 'south', 'islands'];
  return {
    'report/sales': async (context) => {
      const { log, signal } = context;
      log.info('reading orders of yesterday');
      for (const [index, region] of regions.entries()) {
        await work(40_000, signal);
        context.progress((index + 1) / (regions.length + 1), `region ${region}`);
        log.info(`region ${region}: \u001b[32m${1_204 + index * 311} orders\u001b[0m`);
      }
      if (!isOfLastDay(context)) return 'sent to 1 person';
      log.error('connect ECONNREFUSED 10.0.4.12:5432');
      throw new DoNotRetry('cannot read table sales_by_region: connect ECONNREFUSED 10.0.4.12:5432');
    },
    'sync/crm': async (context) => {
      // The run that somebody has started by hand copies all contacts, and lasts while one looks around.
      const pages = context.job.text() === 'all' ? 10_000 : 4;
      for (let page = 1; page <= pages; page++) {
        await work(5 * minuteMs, context.signal);
        context.progress(page / pages, `page ${page} of ${pages}`);
        if (page % 4 === 0) context.log.info(`page ${page} done`);
      }
    },
    'report/send': async ({ signal }) => work(2_000, signal).then(() => 'sent'),
    'prices/compare': async (context) => {
      await work(2_000, context.signal);
      const hour = Math.floor(context.scheduledTime.getTime() / hourMs);
      if (systemClock.now() - context.scheduledTime.getTime() > 9 * hourMs) return { compared: 1_480 };
      throw new DoNotRetry(`feed.example.com answered 401: the key has expired (${requestId(hour)})`);
    },
  };
}

function warehouseRunners({ work }: Circumstances): RunnerTable {
  return {
    'stock/count': async (context) => {
      const { shard, log, signal } = context;
      log.info(`counting ${shard.parameter}`);
      await work((2 + shard.index) * minuteMs, signal);
      if (context.job.extParams['scanner'] === '4' && shard.parameter === 'Lisbon')
        throw new DoNotRetry('scanner 4 does not answer');
      return 5_000 + shard.index;
    },
    'stock/missing': async ({ log, signal }) => {
      await work(45_000, signal);
      log.info('12 of 1,480 articles are below their minimum');
      return { articles: 12, worth: 4_310 };
    },
    'supplier/prices': async ({ inputs, log, signal }) => {
      log.info(`asking 3 suppliers about ${inputs['find-missing']}`);
      await work(70_000, signal);
      log.info('Norte is the cheapest');
      return { cheapest: 'Norte', total: 4_018 };
    },
    'supplier/order': async ({ job, log, signal }) => {
      log.info('sending the order to Norte');
      await work(30_000, signal);
      if (job.extParams['supplier'] === 'open') return { order: 7_731 };
      throw new DoNotRetry('supplier Norte answered 503: the shop is closed until 08:00');
    },
    'catalogue/build': async ({ log, signal }) => work(80_000, signal).then(() => log.info('1,480 articles written')),
    'catalogue/check': async ({ log, signal }) => {
      await work(20_000, signal);
      log.error('articles 311, 312 and 977 have no price');
      throw new DoNotRetry('3 articles have no price');
    },
  };
}
