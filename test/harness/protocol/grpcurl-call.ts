import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { onTestFinished } from 'vitest';
import { systemPart } from '../../kit/system-parts.ts';

/** One call with the real grpcurl. It ends with its test at the latest. */
export class GrpcurlCall {
  /** Its output and its errors so far. */
  text = '';
  readonly exit: Promise<number>;

  constructor(address: string, method: string, request: object) {
    const args = ['-plaintext', '-d', JSON.stringify(request), address, `lts.v1.${method}`];
    const child = spawn(systemPart('grpcurl'), args);
    for (const stream of [child.stdout, child.stderr])
      stream.setEncoding('utf8').on('data', (text: string) => (this.text += text));
    this.exit = once(child, 'close').then(([code]) => code as number);
    onTestFinished(() => void child.kill());
  }

  /** Resolves with its text. Rejects if it ends with another code. */
  async output(code = 0): Promise<string> {
    if ((await this.exit) !== code) throw new Error(`grpcurl ended with ${await this.exit}: ${this.text}`);
    return this.text;
  }
}
