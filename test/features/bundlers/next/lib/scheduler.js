import { Scheduler } from 'light-task-scheduler/embedded';

const workers = { shop: { greet: ({ job }) => `hello ${job.text()}` } };

export const scheduler = () => (globalThis.lts ??= Scheduler.start({ dataDir: process.env.DATA_DIR, workers }));
