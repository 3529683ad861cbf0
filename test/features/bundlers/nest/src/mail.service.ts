import { appendFile } from 'node:fs/promises';
import { Injectable } from '@nestjs/common';
import { defer, type Observable } from 'rxjs';

@Injectable()
export class MailService {
  /** Sends a mail when the result is subscribed to, as the methods of Nest's HttpService do. */
  send(to: string): Observable<void> {
    return defer(() => appendFile('mails.txt', `${to}\n`));
  }
}
