import { JobClient } from 'light-task-scheduler/client';

export const jobs = () => (globalThis.jobClient ??= new JobClient({ gateway: process.env.GATEWAY, nodeGroup: 'shop' }));
