/** WeCom's group robots. */
import { fitNotice, hasAtMost } from './fit-notice.ts';
import { fieldsOf, type HttpFormat, rateLimited, type Refusal, refusalOfCode } from './format.ts';
import { markdownOf } from './markdown.ts';

const maxContentBytes = 4_096;

const refusals: Readonly<Record<number, Refusal>> = {
  45009: rateLimited(60_000),
  45033: rateLimited(10_000),
  93000: { remedy: 'the robot is removed or its key is mistyped; copy its address again' },
};

export const wecom: HttpFormat = {
  request({ language }, notice) {
    const content = fitNotice(notice, (shortened) => markdownOf(shortened, language, '\n'), hasAtMost(maxContentBytes));
    return { body: JSON.stringify({ msgtype: 'markdown', markdown: { content } }) };
  },
  refusalIn: (body) => refusalOfCode(fieldsOf(body)['errcode'], 'WeCom', refusals),
};
