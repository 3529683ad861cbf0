import type { JobInput } from '../job-client/index.ts';

export const minuteMs = 60_000;
export const hourMs = 60 * minuteMs;

/** Orders in a quarter of an hour, by the hour of the day in UTC. */
const ordersByHour = [2, 1, 1, 1, 1, 1, 2, 3, 4, 5, 6, 6, 7, 7, 6, 5, 5, 6, 7, 8, 8, 7, 5, 3];
const countries = ['PT', 'ES', 'FR', 'DE', 'BR'];

/** Returns a number from 0 to `below` - 1 that looks random, and is the same for the same seed. */
export function scattered(seed: number, below: number): number {
  const mixed = Math.imul(seed ^ (seed >>> 15), 0x9e37_79b1);
  return (Math.imul(mixed ^ (mixed >>> 13), 0x85eb_ca6b) >>> 8) % below;
}

/** Returns the jobs of an order: its invoice, its mail, and for one in eight a credit note. */
export function jobsOfOrder(order: number): JobInput[] {
  const customer = { id: 1_000 + scattered(order, 9_000), country: countries[scattered(order, countries.length)] };
  const document = { node_group: 'shop', payload_json: { order, customer, total: 20 + scattered(order, 400) } };
  return [
    { ...document, task_id: `invoice/${order}`, type: 'invoice/render' },
    ...(order % 8 === 0 ? [{ ...document, task_id: `credit-note/${order}`, type: 'credit-note/render' }] : []),
    {
      task_id: `order-shipped/${order}`,
      node_group: 'mail',
      type: 'mail/send',
      payload: `Your order ${order} is on its way.`,
      max_retry_times: 3,
      retry_policy: { delay: '2s' },
      execution_timeout: '30s',
    },
  ];
}

/** Returns the jobs of the orders that come in the quarter of an hour from this time. */
export function jobsOfQuarter(at: number): JobInput[] {
  const first = numberAt(at);
  const count = (ordersByHour[new Date(at).getUTCHours()] ?? 0) + scattered(first, 2);
  return Array.from({ length: count }, (_, index) => jobsOfOrder(first + index)).flat();
}

/** Returns the jobs of the one or two orders of a minute. */
export function jobsOfMinute(at: number): JobInput[] {
  const first = numberAt(at);
  return [first, first + 1].slice(scattered(first, 2)).flatMap(jobsOfOrder);
}

/** Returns the first of two order numbers that belong to a minute, so that a restart goes on with new ones. */
function numberAt(at: number): number {
  return 100_000 + 2 * (Math.floor(at / minuteMs) % 400_000);
}
