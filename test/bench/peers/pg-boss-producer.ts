import { serveProducer } from '../frame/producer.js';
import { queueName, startBoss } from './pg-boss.js';

serveProducer(async (url: string) => {
  const boss = await startBoss(url);
  return {
    submit: async (jobs) => void (await Promise.all(jobs.map((job) => boss.send(queueName, job)))),
    close: () => boss.stop(),
  };
});
