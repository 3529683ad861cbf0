import { Body, Controller, Inject, Module, Post } from '@nestjs/common';
import { NestFactory } from '@nestjs/core';
import { JobClient } from 'light-task-scheduler/client';
import { JobsModule, mail } from './jobs.module';

@Controller('orders')
class OrdersController {
  constructor(@Inject(JobClient) private readonly jobs: JobClient) {}

  @Post()
  async order(@Body('to') to: string): Promise<string> {
    return (await this.jobs.submit(mail.job({ to }))).instance_id;
  }
}

@Module({ imports: [JobsModule.forRoot([process.env.TRACKER ?? '127.0.0.1:7401'])], controllers: [OrdersController] })
class AppModule {}

void NestFactory.create(AppModule).then((app) =>
  app.enableShutdownHooks().listen(process.env.PORT ?? 3000, '127.0.0.1'),
);
