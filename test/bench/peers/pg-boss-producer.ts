import { serveProducer } from '../frame/producer.ts';
import { queueName, startBoss } from './pg-boss.ts';

serveProducer(async (url: string) => {
  const boss = await startBoss(url);
  return {
    submit: async (jobs) => {
      await Promise.all(jobs.map((job) => boss.send(queueName, job)));
    },
    close: () => boss.stop(),
  };
});
