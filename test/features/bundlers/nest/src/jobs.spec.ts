import { Test } from '@nestjs/testing';
import { JobClient } from 'light-task-scheduler/client';
import { testScheduler } from 'light-task-scheduler/testing';
import { of } from 'rxjs';
import { JobsModule, mail } from './jobs.module';
import { MailService } from './mail.service';

it('sends a mail after its delay', async () => {
  const sent: string[] = [];
  const lts = await testScheduler();
  const app = await Test.createTestingModule({ imports: [JobsModule.forRoot([lts.address])] })
    .overrideProvider(MailService)
    .useValue({ send: (to: string) => of(sent.push(to)) })
    .compile();
  await app.init();

  await app.get(JobClient).submit(mail.job({ to: 'ada' }, { delay: '3d' }));
  await lts.advance('3d');
  await app.close();
  await lts.close();
  expect(sent).toEqual(['ada']);
});
