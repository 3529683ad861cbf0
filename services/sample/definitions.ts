import type { Calendar } from '../../shared/grpc/generated/lts/v1/Calendar.ts';
import type { JobInput } from '../job-client/index.ts';

type Workflow = NonNullable<JobInput['workflow']>;

export const workingDays: Calendar = {
  rules: [
    { days: ['SAT-SUN'] },
    { days: ['01-01'], note: "New Year's Day" },
    { days: ['05-01'], note: 'Labour Day' },
    { days: ['12-25'], note: 'Christmas' },
  ],
};

/** Orders what is missing. If the order fails, the stock is not updated. */
const restock: Workflow = {
  steps: [
    { name: 'find-missing', job: { type: 'stock/missing' } },
    { name: 'ask-prices', job: { type: 'supplier/prices' }, after: [{ step: 'find-missing' }] },
    {
      name: 'ask-manager',
      job: { wait: { approval: true, text: 'Order for more than 10,000 euros?', timeout: '1d' } },
      after: [{ step: 'find-missing', conditions: [{ path: 'worth', above: 10_000 }] }],
    },
    {
      name: 'write-suppliers',
      job: { type: 'mail/send', node_group: 'mail', payload: 'We need 12 articles.' },
      after: [{ step: 'find-missing' }],
      optional: true,
    },
    {
      name: 'order',
      job: { type: 'supplier/order' },
      after: [{ step: 'ask-prices' }, { step: 'ask-manager' }],
    },
    { name: 'update-stock', job: { type: 'cleanup' }, after: [{ step: 'order' }] },
    {
      name: 'remove-drafts',
      job: { type: 'cleanup' },
      after: [{ step: 'order', when: 'EDGE_WHEN_ALWAYS' }, { step: 'write-suppliers' }],
      undoes: false,
    },
  ],
};

/** Its check fails and a handler reports that, so the run succeeds although it publishes nothing. */
const catalogue: Workflow = {
  steps: [
    { name: 'build', job: { type: 'catalogue/build' } },
    { name: 'check', job: { type: 'catalogue/check' }, after: [{ step: 'build' }] },
    { name: 'publish', job: { type: 'cleanup' }, after: [{ step: 'check' }] },
    { name: 'clear-cache', job: { type: 'cleanup' }, after: [{ step: 'publish' }] },
    {
      name: 'tell-editors',
      job: { type: 'mail/send' },
      after: [{ step: 'check', when: 'EDGE_WHEN_FAILURE' }],
      undoes: false,
    },
  ],
};

const refund: Workflow = {
  steps: [
    { name: 'check', job: { type: 'refund/check' } },
    {
      name: 'approve',
      job: { wait: { approval: true, text: 'Refund 2,500 euros for a damaged canoe?', timeout: '30d' } },
      after: [{ step: 'check' }],
    },
    { name: 'pay', job: { type: 'refund/pay' }, after: [{ step: 'approve' }] },
  ],
};

/** Its second step gets slower from day to day. */
const loadOrders: Workflow = {
  steps: [
    { name: 'export', job: { type: 'orders/export' } },
    { name: 'match', job: { type: 'orders/match' }, after: [{ step: 'export' }] },
    { name: 'load', job: { type: 'orders/load' }, after: [{ step: 'match' }] },
  ],
};

function schedule(name: string, title: string, cron: string, rest: Partial<JobInput>): JobInput {
  const [group = '', task = ''] = name.split('/');
  return { task_id: task, node_group: group, title, cron_expression: cron, time_zone: 'Europe/Lisbon', ...rest };
}

export const schedules: readonly JobInput[] = [
  schedule('reports/sales-report', 'Sales by region', '30 6 * * *', {
    type: 'report/sales',
    description: 'The sales team reads it at eight.',
    payload: '{"to":["sales@example.com"],"format":"pdf"}',
    ext_params: { region: 'eu', currency: 'EUR' },
  }),
  schedule('reports/nightly-crm-sync', 'Contacts to the CRM', '0 2 * * *', {
    type: 'sync/crm',
    execution_timeout: '2h',
  }),
  schedule('reports/compare-prices', 'Prices of competitors', '20 */2 * * *', { type: 'prices/compare' }),
  schedule('shop/remove-old-files', '', '0 * * * *', { type: 'cleanup' }),
  schedule('shop/publish-catalogue', 'Online catalogue', '15 3,15 * * *', { workflow: catalogue }),
  schedule('shop/back-up-database', 'Replaced by snapshots', '0 1 * * *', {
    script: { program: 'sh', text: 'set -e\npg_dump shop | gzip > "/backup/shop-$(date +%F).sql.gz"\n' },
    suspended: true,
  }),
  schedule('warehouse/count-stock', 'Stock of all warehouses', '0 22 * * *', {
    type: 'stock/count',
    sharding: { parameters: ['Lisbon', 'Porto', 'Faro', 'Braga', 'Madeira'] },
  }),
  schedule('warehouse/restock', 'Order what is missing', '0 5 * * MON-SAT', {
    workflow: restock,
    ext_params: { supplier: 'open' },
  }),
  schedule('finance/book-payments', 'Bookkeeping', '@never', { type: 'payments/book' }),
  schedule('finance/collect-payments', 'Direct debits', '0 0 * * *', {
    type: 'payments/collect',
    max_retry_times: 3,
    data_period: { unit: 'PERIOD_UNIT_DAY' },
    followers: ['book-payments'],
  }),
  schedule('finance/load-orders', 'Orders to the data warehouse', '30 1 * * *', {
    workflow: loadOrders,
    data_period: { unit: 'PERIOD_UNIT_DAY' },
  }),
  schedule('finance/monthly-closing', 'Close the month', '0 18 * * *', {
    type: 'closing',
    calendar: { name: 'working-days', open_day: -1 },
  }),
  schedule('mail/newsletter', '每周简报', '0 0 9 ? * TUE,THU', {
    type: 'mail/send',
    cron_dialect: 'CRON_DIALECT_QUARTZ',
    time_zone: 'Asia/Shanghai',
  }),
];

/** The key of a supplier whose server takes few requests. */
export const supplierKey = { node_group: 'warehouse', limit_key: 'supplier-norte' };

/** The jobs that people have submitted in the last hour. */
export const jobsByHand: readonly JobInput[] = [
  ...Array.from({ length: 12 }, (_, page) => ({
    task_id: `price-list/${page + 1}`,
    ...supplierKey,
    type: 'echo',
  })),
  { task_id: 'restock-by-hand', node_group: 'warehouse', workflow: restock },
  { task_id: 'refund/5120', node_group: 'shop', title: 'Damaged canoe', workflow: refund },
  {
    task_id: 'year-end-closing',
    node_group: 'billing',
    type: 'closing',
    payload: '{"accounts":"all"}',
    trace_parent: '00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01',
  },
  {
    task_id: 'count-again',
    node_group: 'warehouse',
    type: 'stock/count',
    sharding: { parameters: ['Lisbon', 'Porto', 'Faro'] },
    ext_params: { scanner: '4' },
  },
];
