import { type DynamicModule, Inject, Module } from '@nestjs/common';
import { JobClient } from 'light-task-scheduler/client';
import { jobType } from 'light-task-scheduler/job-type';
import { TaskTracker } from 'light-task-scheduler/worker';
import { lastValueFrom } from 'rxjs';
import { z } from 'zod';
import { MailService } from './mail.service';

export const mail = jobType({ type: 'mail', node_group: 'shop', payload: z.object({ to: z.string() }) });

@Module({})
export class JobsModule {
  static forRoot(trackers: string[]): DynamicModule {
    const cluster = { trackers, nodeGroup: 'shop' };
    const createWorker = (mails: MailService): TaskTracker =>
      new TaskTracker({ ...cluster, runners: mail.runner(({ to }) => lastValueFrom(mails.send(to))) });
    return {
      module: JobsModule,
      providers: [
        MailService,
        { provide: JobClient, useFactory: () => new JobClient(cluster) },
        { provide: TaskTracker, useFactory: createWorker, inject: [MailService] },
      ],
      exports: [JobClient],
    };
  }

  constructor(
    @Inject(JobClient) private readonly client: JobClient,
    @Inject(TaskTracker) private readonly worker: TaskTracker,
  ) {}

  onApplicationBootstrap(): Promise<void> {
    return this.worker.start();
  }

  onModuleDestroy(): Promise<void> {
    return this.worker.drain();
  }

  // Open requests end before this hook, and may submit until then.
  onApplicationShutdown(): Promise<void> {
    return this.client.close();
  }
}
